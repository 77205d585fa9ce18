package matview

import (
	"bytes"
	"context"
	"errors"
	"time"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/historytoken"
	"github.com/scree-db/scree/sql-gateway/planner/materialize"
	"github.com/scree-db/scree/storage/kvclient"
)

const (
	// buildBytes bounds the groups that one transaction of a build writes, by sizeOf. clearRows bounds the rows that one deletes.
	buildBytes = 2 << 20
	clearRows  = 10_000
	// heartbeat is how often a build stores its progress. Another one may take over if it has not done so for buildLease.
	heartbeat  = time.Second
	buildLease = 10 * time.Second
)

// errDropped means that a view is no longer in the schema.
var errDropped = errors.New("the materialized view has been dropped")

// build replaces the stored rows of a view, in many transactions. The first marks the rows as incomplete, so statements run the
// query until the last has committed. Older snapshots keep their rows.
func (m *Maintainer) build(ctx context.Context, w *writer) error {
	began := time.Now()
	at, err := m.Open(ctx)
	if err != nil {
		return err
	}
	defer at.Close()
	v, err := at.view(w.view)
	if err != nil {
		return err
	}
	err = w.commit(ctx, func(_ *kvclient.Txn, s *State) error {
		s.Fingerprint, s.TS, s.Building, s.Error, s.RowsRead, s.Builds = v.Fingerprint, 0, true, "", 0, s.Builds+1
		return nil
	})
	if err != nil {
		return err
	}
	var token string
	failure := m.whileReporting(ctx, w, at, func(ctx context.Context) (err error) {
		if token, err = m.acquireToken(ctx, v); err != nil {
			return err
		}
		if err := clearRowsOf(ctx, w); err != nil {
			return err
		}
		return fill(ctx, w, at.Snapshot, v)
	})
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), heartbeat)
	defer cancel()
	if failure == nil {
		last = ctx
	}
	err = w.commit(last, func(_ *kvclient.Txn, s *State) error {
		s.Building, s.RowsRead, s.Spent = false, at.RowsRead(), s.Spent+time.Since(began)
		if failure == nil {
			s.TS, s.Token = at.TS, token
		} else if ctx.Err() == nil {
			s.Error = failure.Error()
		}
		return nil
	})
	if failure != nil {
		return failure // if it is not recorded, the lease expires
	}
	return err
}

// acquireToken returns a history token for the stored rows of a view and its tables.
func (m *Maintainer) acquireToken(ctx context.Context, v *materialize.View) (string, error) {
	tables := []int64{v.Table.ID}
	for _, t := range v.Tables() {
		tables = append(tables, t.PhysicalIDs()...)
	}
	return historytoken.Acquire(ctx, m.Etcd, v.Table.ID, tables)
}

// whileReporting runs work, and meanwhile stores its progress. It cancels work if the view is dropped or another build takes over.
func (m *Maintainer) whileReporting(ctx context.Context, w *writer, at *Source, work func(context.Context) error) error {
	working, stop := context.WithCancelCause(ctx)
	reported := make(chan struct{})
	go func() {
		defer close(reported)
		for clock.Sleep(working, heartbeat) == nil {
			err := errDropped
			if m.Views().ByID(w.view) != nil {
				err = w.commit(ctx, func(_ *kvclient.Txn, s *State) error { s.RowsRead = at.RowsRead(); return nil })
			}
			if err != nil {
				stop(err)
			}
		}
	}()
	err := executor.Guarded(func() error { return work(working) })
	if err != nil && working.Err() != nil {
		err = context.Cause(working)
	}
	stop(nil)
	<-reported
	return err
}

// clearRowsOf deletes the stored rows of a view.
func clearRowsOf(ctx context.Context, w *writer) error {
	for rest := kvclient.KeyRange(tablekey.RecordRange(w.view)); rest.Start != nil; {
		var next []byte
		err := w.commit(ctx, func(txn *kvclient.Txn, s *State) error {
			s.Rows, s.Bytes, next = 0, 0, nil
			rows := txn.Snapshot().Scan(ctx, rest, false)
			defer rows.Close()
			for n := 0; ; n++ {
				key, _, ok, err := rows.Next()
				if err != nil || !ok {
					return err
				}
				if n == clearRows {
					next = bytes.Clone(key)
					return nil
				}
				if err := txn.Delete(bytes.Clone(key)); err != nil {
					return err
				}
			}
		})
		if err != nil {
			return err
		}
		rest.Start = next
	}
	return nil
}

// fill adds the groups of a view to its stored rows.
func fill(ctx context.Context, w *writer, at *Snapshot, v *materialize.View) error {
	codec, err := newGroupCodec(v)
	if err != nil {
		return err
	}
	pending, size := groups{}, 0
	flush := func() error {
		// A group may have parts in several batches. The commit fails if another writer has changed the rows that are read here.
		own, err := w.snapshot(ctx)
		if err != nil {
			return err
		}
		stored, err := codec.merge(ctx, own, pending)
		if err != nil {
			return err
		}
		p := new(Patch)
		if err := p.add(codec, pending, stored); err != nil {
			return err
		}
		pending, size = groups{}, 0
		return w.commit(ctx, p.write)
	}
	err = eachRow(ctx, v.AllGroups(at.Context(v.Table)), func(partial []datum.Datum) error {
		if err := codec.addPartial(pending, partial); err != nil {
			return err
		}
		if size += sizeOf(partial); size < buildBytes {
			return nil
		}
		return flush()
	})
	if err != nil {
		return err
	}
	return flush()
}
