package migration

import (
	"context"
	"slices"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Pending is a table that needs migrations.
type Pending struct {
	Table schema.TableName
	// Now describes the migrations that gateways of this release run at once, and Later those that wait for the finalization.
	Now, Later []string
	// Running is set while a DDL job changes the table. Rows is the number of rows that it has read.
	Running bool
	Rows    int64
	// Error says why the last attempt has failed.
	Error string
}

// List returns the tables that need migrations in a cluster with the given version. It needs no gateway, and changes nothing.
func List(ctx context.Context, store catalog.Store, version feature.Version) ([]Pending, error) {
	s, err := catalog.Read(ctx, store)
	if err != nil {
		return nil, err
	}
	jobs, err := catalog.ReadJobs(ctx, store)
	if err != nil {
		return nil, err
	}
	var list []Pending
	for _, t := range s.TablesWith(schema.MayNeedMigration) {
		p := pendingOf(s, t, version)
		if i := slices.IndexFunc(jobs, func(j *catalog.Job) bool { return j.ID == t.JobID }); i >= 0 {
			p.Running, p.Rows = true, jobs[i].Rows+jobs[i].Reading
		}
		if len(p.Now)+len(p.Later) > 0 || p.Error != "" {
			list = append(list, p)
		}
	}
	return list, nil
}

// pendingOf plans each migration for the result of those before it: first those that the version allows, and then all.
func pendingOf(s *schema.Snapshot, t *schema.Table, version feature.Version) Pending {
	p := Pending{Table: t.TableName(), Error: t.MigrationError}
	done := make([]bool, len(table))
	for _, actions := range []*[]string{&p.Now, &p.Later} {
		for i, row := range table {
			if row.needs.Version() > version || done[i] && !row.comparesRows {
				continue
			}
			done[i] = true
			if m, err := row.plan(s, t); err != nil {
				p.Error = err.Error()
			} else if m != nil {
				*actions, t = append(*actions, m.Action), m.Table
			}
		}
		version = feature.Latest()
	}
	return p
}
