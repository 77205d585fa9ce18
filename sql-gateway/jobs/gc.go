package jobs

import (
	"context"
	"strconv"
	"time"

	"github.com/scree-db/scree/sql-gateway/cluster/gcworker"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/session"
)

// showGC shows the cluster's settings as variables.
func showGC(g *session.Gateway, set gcworker.Settings) {
	g.Globals.Show(map[string]string{
		"tidb_gc_enable": sysvar.OnOff(set.Enable), "tidb_gc_life_time": set.LifeTime.String(),
		"tidb_gc_run_interval": set.RunInterval.String(), "tidb_gc_max_wait_time": strconv.Itoa(int(set.MaxWait.Seconds())),
	})
}

// SetGC changes the setting of the cluster that a tidb_gc_* variable stands for. val has been checked.
func SetGC(ctx context.Context, g *session.Gateway, name, val string) error {
	set, err := gcworker.ChangeSettings(ctx, g.Client, func(set *gcworker.Settings) {
		d, _ := time.ParseDuration(val) // of those that are times
		switch name {
		case "tidb_gc_enable":
			set.Enable = val == "ON"
		case "tidb_gc_life_time":
			set.LifeTime = d
		case "tidb_gc_run_interval":
			set.RunInterval = d
		case "tidb_gc_max_wait_time":
			seconds, _ := strconv.Atoi(val)
			set.MaxWait = time.Duration(seconds) * time.Second
		}
	})
	if err == nil {
		showGC(g, set)
	}
	return err
}
