package infoschema

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/history"
)

// waitColumns have the seconds in each wait state.
var waitColumns = columnsByState("%s_TIME f")

// blockerColumns describe a history.Blocker.
const blockerColumns = "BLOCKER_CONN_ID u, BLOCKER_USER s, BLOCKER_STATE s, BLOCKER_STATEMENT t, " +
	"LOCKED_SCHEMA s, LOCKED_TABLE s, LOCKED_ROW l, BLOCKER_LOCK_STATEMENT t"

func columnsByState(format string) string {
	var list []string
	for s := range waits.States {
		list = append(list, fmt.Sprintf(format, strings.ToUpper(s.Identifier())))
	}
	return strings.Join(list, ", ")
}

func waitCells(times *waits.Times) (row Row) {
	for _, d := range times {
		row = append(row, d.Seconds())
	}
	return row
}

// loggedWaitCells returns NULLs for an entry that an earlier release has written.
func loggedWaitCells(seconds [waits.States]float64) Row {
	row := make(Row, waits.States)
	if seconds != [waits.States]float64{} {
		for s := range row {
			row[s] = seconds[s]
		}
	}
	return row
}

func (v cells) setWaits(times *waits.Times) cells {
	for s := range waits.States {
		v["SUM_"+strings.ToUpper(s.Identifier())+"_TIME"] = picoseconds(times[s])
	}
	return v
}

// lockTime returns the time spent waiting for locks of any kind.
func lockTime(times *waits.Times) time.Duration {
	return times[waits.RowLock] + times[waits.MetadataLock]
}

func idOrNull(id uint64) any {
	if id == 0 {
		return nil
	}
	return id
}

func blockerCells(b history.Blocker) Row {
	return Row{
		idOrNull(b.Connection), TextOrNull(b.User), TextOrNull(b.State), TextOrNull(b.Statement),
		TextOrNull(b.DB), TextOrNull(b.Table), TextOrNull(b.Row), TextOrNull(b.LockStatement),
	}
}

// Restrict removes what v may not see from the plans and blockers in other gateways' rows of t.
func Restrict(t *schema.Table, rows []Row, v history.Viewer) {
	if plan := t.Column("PLAN"); plan != nil {
		for _, row := range rows {
			text, _ := row[plan.Offset].(string)
			row[plan.Offset] = TextOrNull(v.Plan(text))
		}
	}
	first := t.Column("BLOCKER_CONN_ID")
	if first == nil {
		return
	}
	for _, row := range rows {
		cells := row[first.Offset:]
		b := history.Blocker{Holder: history.Holder{Connection: unsigned(cells[0])}}
		for i, field := range []*string{&b.User, &b.State, &b.Statement, &b.DB, &b.Table, &b.Row, &b.LockStatement} {
			*field, _ = cells[1+i].(string)
		}
		copy(cells, blockerCells(v.Restrict(b)))
	}
}

func sessionWaits(_ context.Context, r *request) error {
	viewer := r.Viewer()
	for _, p := range r.Processes() {
		if h := p.AsHolder; h.State != "" {
			row := Row{p.ID, p.User, h.State, p.Since.In(r.Location()), p.StartTS, h.Statement}
			r.rows = append(r.rows, slices.Concat(row, waitCells(&p.Waits), blockerCells(viewer.Restrict(p.Blocker))))
		}
	}
	return nil
}

// blockingStatements returns one row per pair of a waiting transaction and one of this gateway that blocks it.
func blockingStatements(ctx context.Context, r *request) error {
	holders := make(map[uint64]Process)
	for _, p := range r.Processes() {
		if p.StartTS != 0 && p.LockStatement != nil {
			holders[p.StartTS] = p
		}
	}
	if len(holders) == 0 {
		return nil
	}
	requests, err := r.Client().LockWaits(ctx)
	seen := make(map[[2]uint64]bool)
	for _, w := range requests {
		if p, ok := holders[w.WaitForTxn]; ok && !seen[[2]uint64{w.Txn, w.WaitForTxn}] {
			seen[[2]uint64{w.Txn, w.WaitForTxn}] = true
			r.rows = append(r.rows, Row{w.Txn, w.WaitForTxn, p.ID, p.User, TextOrNull(p.LockStatement(w.Key))})
		}
	}
	return err
}
