package sim

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"time"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/listappend"
)

var errNotChecked = errors.New("the log is not checked yet")

// finished starts the check of the log once the writers are done. It returns nil after the check has passed.
func (l *logSim) finished() error {
	if l.checked {
		return nil
	}
	if !l.checking && l.wl.done() {
		l.checking = true
		l.wl.tasks.Go(func() {
			err := l.check(l.ctx)
			l.c.w.Fail(err)
			l.checked = err == nil
		})
	}
	return errNotChecked
}

// check compares the whole log with the clients' history, the table's rows, and the entries that the follower has read.
func (l *logSim) check(ctx context.Context) error {
	cl := l.wl.client("check", nil, -1)
	log := l.open(cl)
	state, err := log.State(ctx)
	for err != nil { // no gateway is writing the log at the moment
		if err := cl.sleep(ctx, time.Second); err != nil {
			return err
		}
		state, err = log.State(ctx)
	}
	r, err := l.reader(ctx, log, 0)
	if err != nil {
		return err
	}
	var all []logEntry
	for next := state.Oldest; next < state.Next; next++ {
		t, err := r.Next(ctx)
		if err != nil {
			return err
		}
		c, err := decode(ctx, t)
		if err != nil {
			return err
		}
		if c.seq != next {
			return fmt.Errorf("log entry has sequence number %d, want %d", c.seq, next)
		}
		all = append(all, c)
	}
	rows, err := l.replay(all)
	if err != nil {
		return err
	}
	if err := l.compare(ctx, cl, rows); err != nil {
		return err
	}
	for len(l.read) < len(all) {
		if err := cl.sleep(ctx, time.Second); err != nil {
			return err
		}
	}
	if !reflect.DeepEqual(l.read, all) {
		return errors.New("the follower's entries differ from the log")
	}
	l.c.w.Note("the log has %d transactions in %d files", len(all), state.End.File)
	return nil
}

// replay applies the log and returns the resulting rows. Each entry must match a client transaction, and its before-images must
// match the rows so far.
func (l *logSim) replay(log []logEntry) (rows map[int64]int64, err error) {
	rows = map[int64]int64{}
	seen, latest := map[int64]bool{}, 0
	for _, c := range log {
		n := int64(0)
		for _, n = range c.after {
			break // all values are the transaction's number
		}
		if n < 1 || n > int64(len(l.history)) || seen[n] {
			return nil, fmt.Errorf("log entry %d (%v) is duplicated or matches no client transaction", c.seq, c)
		}
		seen[n] = true
		t := l.history[n-1]
		if err := t.apply(c, rows); err != nil {
			return nil, fmt.Errorf("log entry %d (client transaction %d): %w", c.seq, n, err)
		}
		if t.status == listappend.Committed && t.end < latest {
			return nil, fmt.Errorf("log entry %d (client transaction %d) committed before an earlier entry began", c.seq, n)
		}
		latest = max(latest, t.begin)
	}
	for i, t := range l.history {
		if t.status == listappend.Committed && !seen[int64(i+1)] {
			return nil, fmt.Errorf("client transaction %d (%v) is missing from the log", i+1, t.rows)
		}
	}
	return rows, nil
}

// apply checks that a log entry matches the transaction, and applies it to rows.
func (t *logTxn) apply(c logEntry, rows map[int64]int64) error {
	if t.status == listappend.Aborted {
		return errors.New("it was rolled back")
	}
	before, after := map[int64]int64{}, map[int64]int64{}
	for id, n := range t.rows {
		if old, ok := rows[id]; ok {
			before[id] = old
		}
		if n != 0 {
			after[id] = n
		}
	}
	if !maps.Equal(before, c.before) || !maps.Equal(after, c.after) {
		return fmt.Errorf("before and after images are %v and %v, want %v and %v", c.before, c.after, before, after)
	}
	for id := range before {
		delete(rows, id)
	}
	maps.Copy(rows, after)
	return nil
}

// compare checks that the table contains the given rows.
func (l *logSim) compare(ctx context.Context, cl *client, rows map[int64]int64) error {
	ts, err := cl.TS(ctx)
	if err != nil {
		return err
	}
	it := cl.Snapshot(ts).Scan(ctx, kvclient.TableRange(logTable), false)
	defer it.Close()
	found := map[int64]int64{}
	for {
		key, val, ok, err := it.Next()
		if err != nil {
			return err
		}
		if !ok {
			break
		}
		id, _, err := memcmp.DecodeInt64(key[tablekey.RecordPrefixLen:])
		if err != nil {
			return err
		}
		want, err := rowValue(rows[id])
		if err != nil {
			return err
		}
		if string(val) == string(want) {
			found[id] = rows[id]
		}
	}
	if !maps.Equal(found, rows) {
		return fmt.Errorf("replaying the log yields rows %v, of which the table has %v", rows, found)
	}
	return nil
}
