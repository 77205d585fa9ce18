package columnar

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// errOutdated reports that a base has to be read from the row store again.
var errOutdated = errors.New("the base is outdated")

// catchUp fills the empty delta of a segment from a snapshot of the row store.
type catchUp struct {
	ctx   context.Context
	snap  storage.Snapshot
	pacer Pacer
	d     *delta
	// versionsMax is the number of versions beyond which a new base is cheaper. bytesMax is the memory that is available.
	versionsMax, bytesMax int64

	log     changeLog
	lastKey []byte // encoded
}

// readVersions adds the versions that are newer than the base. The row store skips blocks that have none.
func (c *catchUp) readVersions() error {
	g := c.d.g
	return c.read(storage.IterOptions{CF: storage.CFWrite, MinTS: g.ts + 1}, func(it storage.Iterator) error {
		key, ts, err := mvcc.SplitVersion(it.Key())
		if err != nil || ts <= g.ts {
			return err
		}
		w, err := mvcc.ParseWrite(it.Value())
		if err != nil || !w.ChangesData() {
			return err
		}
		if c.versionsMax--; c.versionsMax < 0 {
			return errOutdated
		}
		return c.add(recordWrite, key, it, w.Type == mvcc.WritePut && w.ShortValue == nil, w.StartTS, w.Delta)
	})
}

func (c *catchUp) readLocks() error {
	return c.read(storage.IterOptions{CF: storage.CFLock, FixedBounds: true}, func(it storage.Iterator) error {
		l, err := mvcc.ParseLock(it.Value())
		if err != nil || !changesRow(&l) {
			return err
		}
		return c.add(recordLock, it.Key(), it, l.Type == mvcc.LockPut && l.ShortValue == nil, l.StartTS, l.Delta)
	})
}

func (c *catchUp) read(o storage.IterOptions, visit func(storage.Iterator) error) error {
	if err := eachRecord(c.ctx, c.snap, c.pacer, &c.d.g.keyRange, o, visit); err != nil {
		return err
	}
	return c.flush()
}

// eachRecord visits the records of a range.
func eachRecord(
	ctx context.Context, snap storage.Snapshot, pacer Pacer, r *keyRange, o storage.IterOptions, visit func(storage.Iterator) error,
) error {
	o.Lower, o.Upper, o.NoFillCache = r.lower, r.upper, true
	it, err := snap.NewIterator(o)
	if err != nil {
		return err
	}
	for valid, n := it.First(), 1; valid && err == nil; valid, n = it.Next(), n+1 {
		if err = visit(it); err == nil && n%column.BatchSize == 0 {
			err = pacer.Yield(ctx)
		}
	}
	return errors.Join(err, it.Error(), it.Close())
}

// catchUpBytes is the size at which the collected records are applied.
const catchUpBytes = 1 << 20

// add logs the iterator's record, and its long value if it has one. All versions of a key are applied together.
func (c *catchUp) add(kind recordKind, key []byte, it storage.Iterator, long bool, startTS uint64, delta mvcc.Delta) error {
	if c.log.bytes() > c.bytesMax || c.log.bytes() > catchUpBytes && !bytes.Equal(key, c.lastKey) {
		if err := c.flush(); err != nil {
			return err
		}
	}
	c.lastKey = append(c.lastKey[:0], key...)
	c.log.append(kind, it.Key(), it.Value())
	if !long {
		return nil
	}
	value, err := longValue(c.snap.Get, key, startTS, delta)
	if err != nil {
		return err
	}
	if value == nil { // the SSTables of a write become visible before its other changes
		return fmt.Errorf("%w: %w: key %x", ErrBusy, errMissingValue, key)
	}
	c.log.append(recordValue, mvcc.VersionKey(key, startTS), value)
	return nil
}

func (c *catchUp) flush() error {
	if c.log.isEmpty() {
		return nil
	}
	if c.d.size().bytes+c.log.bytes() > c.bytesMax {
		return ErrNoMemory
	}
	err := c.d.applyLog(&c.log, true)
	c.log.reset()
	return cmp.Or(err, c.checkMemory()) // decoded rows may be larger than their records
}

// checkMemory follows each change of the delta. One that does not fit would be discarded at once, and attached again forever.
func (c *catchUp) checkMemory() error {
	if c.d.size().bytes > c.bytesMax {
		return ErrNoMemory
	}
	return nil
}

// readCollected compares the keys of the base with those that the row store still has at the base's timestamp, and reports whether
// any are missing. Garbage collection removes a delete record together with the versions that it hides, so that readVersions cannot
// find it.
//
// A missing key was deleted or overwritten at or below the safe point, and thus before any snapshot that may still be read. It gets
// a delete entry right above the base, which any version that readVersions has found overrides.
func (c *catchUp) readCollected() (missing bool, err error) {
	g := c.d.g
	rows, err := mvcc.NewScanner(c.snap, g.start, g.end, mvcc.ReadOptions{
		TS: g.ts, Isolation: kvrpcpb.IsolationLevel_RC, KeyOnly: true, NoFillCache: true,
	})
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	m := keyMatcher{rows: rows, deleteTS: g.ts + 1}
	if err := m.advance(); err != nil {
		return false, err
	}
	var buffer column.Buffer
	for _, r := range c.d.runs { // apply replaces the slice
		if r.from == r.to {
			continue
		}
		keys, err := g.keyBlock(c.d.cache, r.block, false, &buffer)
		if err != nil {
			return false, err
		}
		deletes, err := m.match(&keys, r)
		if err == nil && len(deletes) > 0 {
			missing, err = true, cmp.Or(c.d.apply(deletes), c.checkMemory())
		}
		if err == nil {
			err = c.pacer.Yield(c.ctx)
		}
		if err != nil {
			return false, err
		}
	}
	if m.current != nil {
		return false, errOutdated
	}
	return missing, nil
}

// keyMatcher walks the keys of a base and those of the row store side by side.
type keyMatcher struct {
	rows     *mvcc.Scanner
	current  []byte // the row store's next key; nil at the end
	deleteTS uint64
	scratch  []byte
}

func (m *keyMatcher) advance() (err error) {
	m.current, _, _, err = m.rows.Next()
	return err
}

// match returns deletes for the keys of a run that the row store lacks. It fails if the row store has a key that the base lacks.
func (m *keyMatcher) match(keys *keyBlock, r *run) (deletes []change, err error) {
	for row := int(r.from); row < int(r.to) && err == nil; row++ {
		m.scratch = keys.appendKey(m.scratch[:0], row)
		switch order := bytes.Compare(m.current, m.scratch); {
		case m.current == nil || order > 0:
			deletes = append(deletes, change{key: bytes.Clone(m.scratch), kind: changeCommit, commitTS: m.deleteTS, row: deleted})
		case order == 0:
			err = m.advance()
		default:
			err = errOutdated
		}
	}
	return deletes, err
}
