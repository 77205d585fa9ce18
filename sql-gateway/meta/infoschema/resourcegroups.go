package infoschema

import (
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

func resourceGroups(src Source) (rows []Row) {
	for _, g := range src.Schema().ResourceGroups() {
		burstable, limit, background := "NO", any(nil), any(nil)
		if g.Burstable {
			burstable = "YES"
		}
		if g.QueryLimit != nil {
			limit = g.QueryLimit.Text(", ", "'")
		}
		if tasks := g.BackgroundText("'"); tasks != "" {
			background = tasks
		}
		rows = append(rows, Row{g.Name, g.Rate(), g.PriorityName(), burstable, limit, background,
			g.Name, "USER", int64(1), nil, int64(0)})
	}
	return rows
}

// watchNames maps watch types and actions to the names that TiDB shows in RUNAWAY_WATCHES.
var watchNames = map[string]string{
	schema.WatchExact: "Exact", schema.WatchSimilar: "Similar", schema.WatchPlan: "Plan",
	schema.ActionDryRun: "DryRun", schema.ActionCooldown: "CoolDown",
	schema.ActionKill: "Kill", schema.ActionSwitchGroup: "SwitchGroup",
}

// runawayWatches returns the active watches. They contain other users' statements, so only users who may administer resource groups
// see them.
func runawayWatches(src Source) (rows []Row) {
	if !src.Access().Has(account.Super, "RESOURCE_GROUP_ADMIN") {
		return nil
	}
	for _, w := range src.Schema().RunawayWatches() {
		if w.Ended(time.Now()) {
			continue
		}
		end, source, rule, action := "UNLIMITED", "manual", "None", watchNames[w.Action]
		if w.End != 0 {
			end = time.Unix(w.End, 0).In(src.Location()).Format(time.DateTime)
		}
		begin := time.Unix(w.Begin, 0).In(src.Location()).Format(time.DateTime)
		if w.Source != "" {
			source, rule = w.Source, w.Rule
		}
		if w.Action == schema.ActionSwitchGroup {
			action += "(" + w.SwitchGroup + ")"
		}
		rows = append(rows, Row{w.ID, w.Group, begin, end, watchNames[w.By], w.Text, source, action, rule})
	}
	return rows
}
