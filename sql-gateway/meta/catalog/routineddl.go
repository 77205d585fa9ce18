package catalog

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// dropRoutines removes routines and the records of their last runs.
func (e *edit) dropRoutines(list ...*schema.Routine) error {
	for _, r := range list {
		e.next.DropRoutine(r)
		if err := e.releaseModule(r); err != nil {
			return err
		}
		for _, prefix := range []string{routinePrefix, runPrefix} {
			if err := e.txn.Delete(metaKey(prefix, r.ID)); err != nil {
				return err
			}
		}
	}
	return nil
}

// readRoutines adds the stored routines to s.
func readRoutines(ctx context.Context, txn Txn, s *schema.Snapshot) error {
	return scanJSON(ctx, txn, routinePrefix, func(r *schema.Routine) { addRoutine(s, r) })
}

// addRoutine adds a decoded routine to s, unless its database does not exist.
func addRoutine(s *schema.Snapshot, r *schema.Routine) {
	if db := s.DatabaseByID(r.DBID); db != nil {
		r.DB = db.Name
		s.PutRoutine(r)
	}
}

// CreateRoutine adds or replaces a routine in a database.
func (c *Catalog) CreateRoutine(ctx context.Context, db string, r *schema.Routine, replace bool) error {
	return c.CreateRoutineWithModule(ctx, db, r, nil, replace)
}

// CreateRoutineWithModule is CreateRoutine for a routine that may have a WebAssembly module.
func (c *Catalog) CreateRoutineWithModule(ctx context.Context, db string, r *schema.Routine, module []byte, replace bool) error {
	return c.change(ctx, nil, func(e *edit) error {
		d, err := e.next.RealDatabase(db)
		if err != nil {
			return err
		}
		made, replay := *r, e.replay()
		made.DBID, made.DB = d.ID, d.Name
		if old := e.next.Routine(r.Kind, db, r.Name); old != nil {
			if !replace {
				return schema.NewError(mysql.ErrSpAlreadyExists, r.Kind, r.Name)
			}
			made.ID = old.ID
			replay.dropRoutine(old)
			e.next.DropRoutine(old)
			if err := e.releaseModule(old); err != nil {
				return err
			}
		} else if made.ID, err = e.newID(); err != nil {
			return err
		}
		if err := e.putModule(r, module); err != nil {
			return err
		}
		replay.createRoutine(made.WithModule(module))
		e.next.PutRoutine(&made)
		return kvutil.SetJSON(e.txn, metaKey(routinePrefix, made.ID), &made)
	})
}

// DropRoutine removes a routine. It returns error 1305 if the routine does not exist.
func (c *Catalog) DropRoutine(ctx context.Context, kind, db, name string) error {
	return c.change(ctx, nil, func(e *edit) error {
		r := e.next.Routine(kind, db, name)
		if r == nil {
			return schema.NewError(mysql.ErrSpDoesNotExist, kind, db+"."+name)
		}
		e.replay().dropRoutine(r)
		return e.dropRoutines(r)
	})
}

// AlterRoutine applies change to the definition of a routine or event. change may rename it.
func (c *Catalog) AlterRoutine(ctx context.Context, old *schema.Routine, change func(*schema.Routine)) error {
	return c.change(ctx, nil, func(e *edit) error {
		now := e.next.Routine(old.Kind, old.DB, old.Name)
		if now == nil {
			return schema.NewError(mysql.ErrSpDoesNotExist, old.Kind, old.DB+"."+old.Name)
		}
		made := *now
		change(&made)
		if made.Name != now.Name {
			if other := e.next.Routine(made.Kind, made.DB, made.Name); other != nil && other.ID != made.ID {
				return schema.NewError(mysql.ErrEventAlreadyExists, made.Name)
			}
		}
		e.replay().alterRoutine(now, &made)
		e.next.DropRoutine(now) // from the snapshot only: its record and that of its last run remain
		e.next.PutRoutine(&made)
		return kvutil.SetJSON(e.txn, metaKey(routinePrefix, made.ID), &made)
	})
}
