package pd

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/server/authz"
)

// configRoutes read and change the configuration. config/overrides is Scree's; the others have PD's paths and key names.
var configRoutes = []route{
	{"GET config/overrides", authz.Admin, func(c *Core, _ *http.Request) (any, error) {
		return append(setting.Overrides{}, c.Overrides()...), nil
	}},
	{"POST config/overrides", authz.Admin, changeOverrides},
	{"GET config/schedule", authz.Known, func(c *Core, _ *http.Request) (any, error) { return c.Config().ScheduleSection(), nil }},
	{"GET config/replicate", authz.Known, func(c *Core, _ *http.Request) (any, error) { return c.Config().ReplicationSection(), nil }},
	{"POST config", authz.Admin, setDriverConfig},
	{"POST config/schedule", authz.Admin, setDriverConfig},
	{"POST config/replicate", authz.Admin, setDriverConfig},
}

// ScheduleSection returns the section "schedule" of PD's configuration document. Its sizes are in MiB.
func (c Config) ScheduleSection() map[string]any {
	return map[string]any{
		"max-store-down-time": c.MaxStoreDownTime.String(), "split-merge-interval": c.SplitMergeInterval.String(),
		"max-merge-region-size": c.MaxMergeRegionSize >> 20, "merge-schedule-limit": max(c.MergeScheduleLimit, 0),
	}
}

// ReplicationSection returns the section "replication" of PD's configuration document.
func (c Config) ReplicationSection() map[string]any {
	return map[string]any{"max-replicas": c.MaxReplicas, "location-labels": strings.Join(c.LocationLabels, ",")}
}

func changeOverrides(c *Core, r *http.Request) (any, error) {
	var changes []setting.Override
	if err := decodeBody(r, &changes); err != nil {
		return nil, err
	}
	return c.ChangeOverrides(r.Context(), changes)
}

// setDriverConfig changes keys of all placement drivers as pd-ctl does: {"max-replicas": 5}. A null removes the override.
func setDriverConfig(c *Core, r *http.Request) (any, error) {
	if r.URL.Query().Has("ttlSecond") {
		return nil, errors.New("temporary configuration (ttlSecond) is not supported")
	}
	var values map[string]any
	if err := decodeBody(r, &values); err != nil {
		return nil, err
	}
	var changes []setting.Override
	for _, name := range slices.Sorted(maps.Keys(values)) {
		change := setting.Override{Type: setting.PD, Name: name}
		if v := values[name]; v != nil {
			text := fmt.Sprint(v)
			change.Value = &text
		}
		changes = append(changes, change)
	}
	_, err := c.ChangeOverrides(r.Context(), changes)
	return "The config is updated.", err
}
