package matview

import (
	"context"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Statuses describes views for information_schema. cache is that of this gateway.
func (m *Maintainer) Statuses(ctx context.Context, cache *Cache, views []*schema.Table) ([]infoschema.ViewStatus, error) {
	now, err := m.Client.TS(ctx)
	if err != nil {
		return nil, err
	}
	states, err := ReadStates(ctx, m.Client.Snapshot(now), m.Etcd, schema.IDsOf(views)...)
	if err != nil {
		return nil, err
	}
	set, list := m.Views(), make([]infoschema.ViewStatus, len(views))
	for i, s := range states {
		status := infoschema.ViewStatus{
			State: "outdated", Lag: tso.Time(now).Sub(tso.Time(s.TS)), Spent: s.Spent,
			Rows: s.Rows, Bytes: s.Bytes, Builds: s.Builds, RowsRead: s.RowsRead, Changes: s.Changes,
			Cached: int64(cache.Len(views[i].ID)),
		}
		if e := set.ByID(views[i].ID); e != nil {
			status.Reads, status.Fallbacks = e.Use.Reads.Load(), e.Use.Fallbacks.Load()
			switch {
			case e.Err != nil:
				status.State, status.Error = "invalid", e.Err.Error()
			case s.Building:
				status.State = "building"
			case s.Error != "":
				status.State, status.Error = "failed", s.Error
			case s.Serves(e.View.Fingerprint):
				status.State = infoschema.ViewReady
			}
		}
		list[i] = status
	}
	return list, nil
}
