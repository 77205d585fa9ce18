package session

import (
	"context"
	"strconv"
	"time"

	"github.com/scree-db/scree/sql-gateway/cluster/gcworker"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// gcJob is this gateway's part in garbage collection. It also maps the tidb_gc_* variables to the cluster's settings.
type gcJob struct {
	options gcworker.Options // without Apply
	globals *sysvar.Globals
}

// run moves the cluster's safe points until ctx ends.
func (j *gcJob) run(ctx context.Context) {
	if j.options.SafePoints == nil {
		return
	}
	o := j.options
	o.Apply = j.applyGC
	gcworker.New(o).Run(ctx)
}

// applyGC shows the cluster's settings as variables.
func (j *gcJob) applyGC(set gcworker.Settings) {
	j.globals.Show(map[string]string{
		"tidb_gc_enable": onIf(set.Enable), "tidb_gc_life_time": set.LifeTime.String(), "tidb_gc_run_interval": set.RunInterval.String(),
		"tidb_gc_max_wait_time": strconv.Itoa(int(set.MaxWait.Seconds())),
	})
}

// setGC changes one of the cluster's settings to a checked value.
func (j *gcJob) setGC(ctx context.Context, name, val string) error {
	set, err := gcworker.ChangeSettings(ctx, j.options.Client, func(set *gcworker.Settings) {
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
		j.applyGC(set)
	}
	return err
}
