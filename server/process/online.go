package process

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"os"
	"reflect"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/storage/engine"
)

const (
	// overridesPoll is how often a process reads the overrides. A client that changes them also asks the processes to reload at
	// once, so polling matters only for those that it could not reach, and for changes through PD's own routes.
	overridesPoll = 5 * time.Second
	// overridesTimeout bounds one read.
	overridesTimeout = 3 * time.Second
)

// online keeps the configuration of a running process in step with the cluster's overrides. It is safe for concurrent use.
type online struct {
	file  Config // from the file and the flags; immutable
	level *slog.LevelVar
	pacer *gcPacer
	log   *slog.Logger
	// activity records the changes.
	activity activity
	// startLimit is the memory limit at the start, by which the caches were sized.
	startLimit int64

	// reloading is held from reading the overrides until they are applied, so that older ones cannot replace newer ones.
	reloading sync.Mutex

	mu        sync.Mutex    // guards the fields below
	cluster   *node.Cluster // nil until follow
	instances []setting.Override
	overrides setting.Overrides
	current   overridden
	limit     int64 // the memory limit in force
}

// newOnline sets the memory limit of the process and starts to pace its garbage collection.
func newOnline(c Config, level *slog.LevelVar, log *slog.Logger) *online {
	limit := limitMemory(c.MemoryLimit, log)
	return &online{
		file: c, level: level, pacer: paceGC(limit), log: log, startLimit: limit, limit: limit, current: overridden{Config: c},
	}
}

// follow applies the cluster's overrides now, and then periodically until stop is called. A process does not fail to start for
// them: it keeps the values that it has while they cannot be read.
func (o *online) follow(cluster *node.Cluster, roles Roles) (stop func()) {
	o.mu.Lock()
	o.cluster = cluster
	if cluster.HasPD() {
		o.instances = append(o.instances, setting.Override{Type: setting.PD, Instance: cluster.PDAddr()})
	}
	for _, s := range cluster.Stores() {
		o.instances = append(o.instances, setting.Override{Type: setting.Store, Instance: s.Addr()})
	}
	if roles.Gateway {
		o.instances = append(o.instances, setting.Override{Type: setting.Gateway, Instance: o.file.advertised(MySQLPort)})
	}
	o.apply(nil)
	o.mu.Unlock()

	ctx, cancel := context.WithCancel(context.Background())
	failing := false
	poll := func() {
		err := o.reload(ctx)
		if err != nil && !failing && ctx.Err() == nil {
			o.log.Warn("cannot read the configuration overrides; keeping the current values", "err", err)
		}
		failing = err != nil
	}
	poll()
	var polling sync.WaitGroup
	polling.Go(func() {
		for clock.Sleep(ctx, overridesPoll) == nil {
			poll()
		}
	})
	return func() { cancel(); polling.Wait() }
}

// reload reads the overrides from the placement driver and applies them.
func (o *online) reload(ctx context.Context) error {
	o.reloading.Lock()
	defer o.reloading.Unlock()
	o.mu.Lock()
	cluster := o.cluster
	o.mu.Unlock()
	if cluster == nil {
		return errors.New("the process is starting")
	}
	ctx, cancel := context.WithTimeout(ctx, overridesTimeout)
	defer cancel()
	list, err := cluster.PD().Overrides(ctx)
	if err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if !slices.EqualFunc(list, o.overrides, func(a, b setting.Override) bool { return reflect.DeepEqual(a, b) }) {
		o.apply(list)
	}
	return nil
}

// concerns reports whether an override is for an instance in this process. The caller holds mu.
func (o *online) concerns(override setting.Override) bool {
	return slices.ContainsFunc(o.instances, func(own setting.Override) bool {
		return own.Type == override.Type && (override.Instance == "" || override.Instance == own.Instance)
	})
}

// apply puts overrides into effect. The keys of the section pd are applied by the placement driver. The caller holds mu.
func (o *online) apply(list setting.Overrides) {
	before, c := o.current, o.file.withOverrides(list, o.concerns)
	if o.pacer.fixedLimit && c.applied["memory-limit"] {
		c.MemoryLimit, c.problems["memory-limit"] = o.file.MemoryLimit, "the environment variable GOMEMLIMIT takes precedence"
		delete(c.applied, "memory-limit")
	}
	o.overrides, o.current = list, c
	o.logChanges(before, c)
	if level, err := c.Log.level(); err == nil { // withOverrides has checked it
		o.level.Set(level)
	}
	if c.MemoryLimit != before.MemoryLimit {
		o.limit = limitMemory(c.MemoryLimit, o.log)
		o.pacer.setLimit(o.limit)
	}
	start, now := o.file.shares(o.startLimit), c.shares(o.limit)
	o.cluster.Memory().SetLimit(now.queries)
	o.cluster.Memory().SetCeiling(executor.Ceiling{Bytes: now.ceiling(), MakeRoom: roomMaker(o.cluster.MakeRoom)})
	disabled, err := engine.ParseFastPaths(c.Storage.DisabledOptimizations)
	if err != nil { // Check has refused such a file, and withOverrides such an override
		o.log.Error("storage.disabled-optimizations is not applied", "err", err)
	}
	o.cluster.SetLimits(node.Limits{
		SnapshotRate: int64(c.Server.SnapIOMaxBytesPerSec), GCShare: c.Storage.gcShare(), Load: c.Raft.load(),
		RequestMemory: now.request, DisabledFastPaths: disabled, MemoryCut: max(start.stores-now.stores, 0),
	})
}

// logChanges logs at level warn, so that the log shows changes whatever they do to its level, short of error.
func (o *online) logChanges(before, after overridden) {
	old, fields := before.fields(), after.fields()
	for _, key := range dynamicKeys {
		if from, to := formatValue(old[key]), formatValue(fields[key]); from != to {
			o.log.Warn("configuration changed", "key", key, "from", from, "to", to)
			if h := o.activity.recorder.Load(); h != nil {
				h.Event(history.Setting, "The configuration key %s changed from %s to %s.", key, from, to)
			}
		}
	}
	for key, problem := range after.problems {
		o.log.Warn("configuration override not applied", "key", key, "reason", problem)
	}
}

// inForce returns the current configuration without secrets, and with the values that the process derives in place of zeros.
func (o *online) inForce() overridden {
	o.mu.Lock()
	defer o.mu.Unlock()
	c := o.current
	start, now := o.file.shares(o.startLimit), c.shares(o.limit)
	c.Config = c.withoutSecrets()
	c.MemoryLimit, c.QueryMemoryLimit, c.Coprocessor.MemoryLimit = size(o.limit), size(now.queries), size(now.request)
	budget := size(min(start.stores, now.stores)) // which a cache without a fixed size may grow towards
	c.Storage.BlockCache, c.Columnar.Cache = cmp.Or(c.Storage.BlockCache, budget), cmp.Or(c.Columnar.Cache, budget)
	c.Coprocessor.Concurrency = cmp.Or(c.Coprocessor.Concurrency, runtime.GOMAXPROCS(0))
	c.PD.MaxMergeRegionSize = size(c.PD.driver(c.Raft.RegionMaxSize).MaxMergeRegionSize)
	return c
}

// items returns the keys that an instance of the given type reads, in order of name.
func (o *online) items(instanceType string) []setting.Item {
	c := o.inForce()
	fields := c.fields()
	var items []setting.Item
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		if !slices.Contains(typesOf(key), instanceType) {
			continue
		}
		item := setting.Item{
			Name: key, Value: formatValue(fields[key]), Source: setting.FromFile, Dynamic: slices.Contains(dynamicKeys, key),
			Problem: c.problems[key],
		}
		if c.applied[key] {
			item.Source = setting.FromOverride
		} else if key == "memory-limit" && os.Getenv("GOMEMLIMIT") != "" {
			item.Source = setting.FromEnvironment
		}
		items = append(items, item)
	}
	return items
}

// driverConfig returns the placement driver's configuration with overrides applied.
func (o *online) driverConfig(list setting.Overrides) pd.Config {
	c := o.file.withOverrides(list, func(o setting.Override) bool { return o.Type == setting.PD })
	return c.PD.driver(c.Raft.RegionMaxSize)
}
