package ctl

import (
	"context"
	"fmt"
	"strings"

	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
)

// Config lists the values in force of the keys whose names contain part. target is a type, an instance, or empty for all.
func (a *Admin) Config(ctx context.Context, target, part string) (*Table, error) {
	configs, err := a.Instances.Configs(ctx)
	if err != nil {
		return nil, err
	}
	t, found := configTable(), false
	for _, config := range configs {
		if target == "" || target == config.Type || target == config.Addr {
			found = true
			a.addConfig(t, config, part)
		}
	}
	if !found {
		return nil, fmt.Errorf("the cluster has no instance or type %s", target)
	}
	return t, nil
}

func configTable() *Table {
	return &Table{Columns: []string{"type", "instance", "name", "value", "source", "dynamic"}}
}

func (a *Admin) addConfig(t *Table, config instances.Config, part string) {
	if config.Err != nil {
		a.Notify("warning: " + config.Err.Error())
	}
	for _, item := range config.Items {
		if !strings.Contains(item.Name, part) {
			continue
		}
		t.add(config.Type, config.Addr, item.Name, item.Value, item.Source, item.Dynamic)
		if item.Problem != "" && config.Err == nil {
			a.Notify(fmt.Sprintf("warning: %s has not applied the override of %s: %s", config.Instance, item.Name, item.Problem))
		}
	}
}

// SetConfig changes a key for the targets, which are types or instances, and lists the values that are then in force. A nil value
// restores that of the file.
func (a *Admin) SetConfig(ctx context.Context, targets []string, name string, value *string) (*Table, error) {
	t := configTable()
	for _, target := range targets {
		change := setting.Override{Type: strings.ToLower(target), Name: name, Value: value}
		if strings.Contains(target, ":") {
			change.Type, change.Instance = "", target
		}
		configs, err := a.Instances.SetConfig(ctx, change)
		if err != nil {
			return nil, err
		}
		for _, config := range configs {
			a.addConfig(t, config, "")
		}
	}
	return t, nil
}

// Overrides lists the stored overrides, the oldest first.
func (a *Admin) Overrides(ctx context.Context) (*Table, error) {
	list, err := a.PD.Overrides(ctx)
	t := &Table{Columns: []string{"type", "instance", "name", "value"}}
	for _, o := range list {
		if o.Value != nil {
			t.add(o.Type, o.Instance, o.Name, *o.Value)
		}
	}
	return t, err
}
