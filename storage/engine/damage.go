package engine

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
)

// damage keeps the tables whose contents could not be read. What is in them is lost here: whoever has other replicas of it clears
// the range and drops the table.
type damage struct {
	mu     sync.Mutex
	tables []DamagedTable
	// dropped are the tables that were excised, which also removes their ranges from the open views: those up to droppedView.
	dropped     []droppedTable
	droppedView atomic.Uint64
}

type droppedTable struct {
	DamagedTable
	view uint64
}

var errDropped = errors.New("the range was dropped with a damaged table after the snapshot was taken")

// dropped returns the tables whose ranges the snapshot may have lost. An iterator that was opened before the call has lost no
// others.
func (s *Snapshot) dropped() (tables []DamagedTable) {
	d := &s.e.damage
	if s.view.number > d.droppedView.Load() {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, t := range d.dropped {
		if s.view.number <= t.view {
			tables = append(tables, t.DamagedTable)
		}
	}
	return tables
}

// checkDropped fails if a range overlaps one of the dropped tables. For damaged see get.
func checkDropped(dropped []DamagedTable, r Range, damaged error) error {
	if slices.ContainsFunc(dropped, func(t DamagedTable) bool { return t.Overlaps([]Range{r}) }) {
		return errors.Join(damaged, errDropped)
	}
	return nil
}

// DamagedTable is a table that cannot be read, in whole or in part.
type DamagedTable struct {
	path         string
	lower, upper []byte // the engine's keys, without versions: [lower, upper)
}

// Overlaps reports whether the table may hold a part of any of ranges.
func (t DamagedTable) Overlaps(ranges []Range) bool {
	return slices.ContainsFunc(ranges, func(r Range) bool {
		lower, upper := familyBounds(r.CF, r.Start, r.End)
		return string(lower) < string(t.upper) && string(t.lower) < string(upper)
	})
}

// note is called while the database reads: it must not wait.
func (d *damage) note(i pebble.DataCorruptionInfo) {
	if i.Bounds.Start == nil {
		return
	}
	end := i.Bounds.End.Key
	t := DamagedTable{path: i.Path, lower: slices.Clone(i.Bounds.Start[:split(i.Bounds.Start)]), upper: slices.Clone(end[:split(end)])}
	if inclusive := i.Bounds.End.IsUpperBoundFor(bytes.Compare, end); inclusive || len(t.upper) < len(end) {
		t.upper = immediateSuccessor(nil, t.upper)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if !slices.ContainsFunc(d.tables, func(known DamagedTable) bool { return known.path == t.path }) {
		d.tables = append(d.tables, t)
	}
}

// DamagedTables lists the tables that were found damaged since the start.
func (e *Engine) DamagedTables() []DamagedTable {
	e.damage.mu.Lock()
	defer e.damage.mu.Unlock()
	return slices.Clone(e.damage.tables)
}

// DropDamaged removes a damaged table without reading it, and with it whatever else lies between its first key and its last.
func (e *Engine) DropDamaged(t DamagedTable) error {
	view := e.views.made.Load()
	e.damage.mu.Lock()
	e.damage.dropped = append(e.damage.dropped, droppedTable{t, view})
	e.damage.droppedView.Store(view)
	e.damage.mu.Unlock()
	err := e.withInvalidation([]span{allKeys}, func() error {
		return e.db.Excise(context.Background(), pebble.KeyRange{Start: t.lower, End: t.upper})
	})
	if err != nil {
		return fmt.Errorf("drop damaged table: %w", err)
	}
	e.presence.settle(&presenceChanges{missed: true})
	e.damage.mu.Lock()
	e.damage.tables = slices.DeleteFunc(e.damage.tables, func(other DamagedTable) bool { return other.path == t.path })
	e.damage.mu.Unlock()
	return e.views.committed()
}

// IsDamaged reports whether an error comes of a table or a manifest that cannot be read.
func IsDamaged(err error) bool { return pebble.IsCorruptionError(err) }

// readError names the cause of a failed read that other replicas can serve, if the reader has said so.
func readError(err, damaged error) error {
	if damaged != nil && pebble.IsCorruptionError(err) {
		return errors.Join(damaged, err)
	}
	return err
}
