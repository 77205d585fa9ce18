package pd

import (
	"context"
	"errors"

	"github.com/scree-db/scree/internal/setting"
)

// This file stores the cluster's configuration overrides. A new leader applies them before it schedules anything: with the replica
// count of its file, it could otherwise remove replicas that the administrator has asked for.

// keyOverrides holds the setting.Overrides as JSON.
const keyOverrides = keyRoot + "overrides"

var errNoOverrides = errors.New("online configuration is not supported by a placement driver that is embedded in a program")

func (c *Core) loadOverrides(ctx context.Context) error {
	var list setting.Overrides
	if err := loadJSON(ctx, c.state, keyOverrides, &list); err != nil {
		return err
	}
	c.applyOverrides(list)
	return nil
}

// applyOverrides updates the fields of the configuration that can change online. They are read under the lock, which the caller
// holds.
func (c *Core) applyOverrides(list setting.Overrides) {
	c.overrides = list
	if c.cfg.Process == nil {
		return
	}
	next := c.cfg.Process.DriverConfig(list).withDefaults()
	for _, cfg := range []*Config{&c.cfg, &c.scheduling.cfg} {
		cfg.MaxReplicas, cfg.MaxStoreDownTime, cfg.LocationLabels = next.MaxReplicas, next.MaxStoreDownTime, next.LocationLabels
		cfg.SplitMergeInterval, cfg.MaxMergeRegionSize = next.SplitMergeInterval, next.MaxMergeRegionSize
		cfg.MergeScheduleLimit = next.MergeScheduleLimit
	}
	c.scheduler.Configure(c.cfg.scheduler())
}

// Config returns the configuration in force.
func (c *Core) Config() Config {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cfg
}

// Overrides returns the cluster's configuration overrides. The caller must not modify them.
func (c *Core) Overrides() setting.Overrides {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.overrides
}

// ChangeOverrides stores all of the changes, or none if one is invalid. It returns them in their canonical form.
func (c *Core) ChangeOverrides(ctx context.Context, changes []setting.Override) ([]setting.Override, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cfg.Process == nil {
		return nil, errNoOverrides
	}
	list, checked := c.overrides, make([]setting.Override, len(changes))
	for i, change := range changes {
		var err error
		if checked[i], err = c.cfg.Process.CheckOverride(change); err != nil {
			return nil, err
		}
		list = list.With(checked[i])
	}
	if err := saveJSON(ctx, c.state, keyOverrides, list); err != nil {
		return nil, err
	}
	c.applyOverrides(list)
	return checked, nil
}
