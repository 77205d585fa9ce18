package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// RestoreOptions say what to restore.
type RestoreOptions struct {
	From objectstore.Store
	// At is the timestamp of the state; 0: the newest one there is.
	At uint64
	// Spill is for the changes of a log that do not fit in memory.
	Spill *spill.Dir
	// Keyspaces gives the numbers of all keyspaces of the cluster by their names; nil: there are none.
	Keyspaces func(ctx context.Context) (map[string]uint32, error)
	// Progress is told now and then what has been written; nil: nobody asks.
	Progress func(pairs, bytes int64)
}

// Restored is what a restore has written.
type Restored struct {
	Time         time.Time // of the state
	Pairs, Bytes int64
	// RawPairs is the number of raw keys among them, and RawTime the time that they are of.
	RawPairs int64
	RawTime  time.Time
}

// Restore writes a state into a cluster that has no tables and no gateway yet. After an error the same call again goes on; until it
// has succeeded no gateway starts.
func Restore(ctx context.Context, c *kvclient.Client, etcd *clientv3.Client, o RestoreOptions) (*Restored, error) {
	contents, err := Inspect(ctx, o.From)
	if err != nil {
		return nil, err
	}
	if ok, err := c.CanIngest(ctx); !ok || err != nil {
		return nil, errors.Join(errors.New("restore: some stores are missing, or of an older release"), err)
	}
	held, release, err := coordination.HoldRestore(ctx, etcd)
	if err != nil {
		return nil, err
	}
	defer release()
	done, err := restore(held, c, etcd, contents, &o)
	if err != nil {
		if held.Err() != nil && ctx.Err() == nil {
			err = context.Cause(held)
		}
		return nil, fmt.Errorf("restore %s: %w", o.From, err)
	}
	return done, nil
}

func restore(ctx context.Context, c *kvclient.Client, etcd *clientv3.Client, contents *Contents, o *RestoreOptions) (_ *Restored, err error) {
	known, err := coordination.FindRestore(ctx, etcd)
	if err != nil {
		return nil, err
	}
	if known != nil && o.At == 0 && contents.isOf(known.ClusterID) { // the log may have grown since
		o.At = known.Backup
	}
	s, err := contents.Source(o.At)
	if err != nil {
		return nil, err
	}
	raw, err := newRawRestore(ctx, c, s, o)
	if err != nil {
		return nil, err
	}
	if raw.api == kvrpcpb.APIVersion_V1TTL { // which has no transactions, and no gateways
		err := raw.write(ctx)
		return raw.result(new(state)), err
	}
	store := catalog.FromClient(c)
	marker, opened, err := begin(ctx, c, store, etcd, known, s)
	if err != nil {
		return nil, err
	}
	log, err := s.readHistory(ctx, o.Spill)
	if err != nil {
		return nil, err
	}
	all := &state{progress: o.Progress, check: raw.checkOther}
	if !opened {
		all.pairs = s.pairs(ctx, log, nil)
		err = all.write(ctx, c, raw, store, marker.TS)
	}
	if err = errors.Join(err, log.close()); err != nil {
		return nil, err
	}
	return raw.result(all), coordination.EndRestore(ctx, etcd, s.variablesOf(log))
}

// write puts the pairs into the cluster, and opens it to gateways.
func (f *state) write(ctx context.Context, c *kvclient.Client, raw *rawRestore, store catalog.Store, ts uint64) error {
	defer f.Close()
	if err := split(ctx, c, raw.s.Manifest); err != nil {
		return err
	}
	if err := c.Ingest(ctx, ts, f); err != nil {
		return err
	}
	raw.after = f
	if err := raw.write(ctx); err != nil {
		return err
	}
	return catalog.OpenSchema(ctx, store, ts, f.version)
}

// begin closes the cluster to gateways. It returns the record of the restore, and whether all is written but that.
func begin(ctx context.Context, c *kvclient.Client, store catalog.Store, etcd *clientv3.Client, known *coordination.Restore, s *Source) (*coordination.Restore, bool, error) {
	if known != nil {
		if known.ClusterID != s.ClusterID || known.Backup != s.At {
			return nil, false, errors.New("another backup was not restored to its end: finish that, or begin with new data directories")
		}
		opened, err := catalog.CloseSchema(ctx, store, known)
		return known, opened, err
	}
	now, err := c.TS(ctx)
	if err != nil {
		return nil, false, err
	}
	if now <= s.At {
		return nil, false, errors.New("the placement driver's clock is behind the time of the backup")
	}
	if _, err := catalog.CloseSchema(ctx, store, nil); err != nil {
		return nil, false, err
	}
	marker := &coordination.Restore{ClusterID: s.ClusterID, Backup: s.At, Closes: true}
	if marker.TS, err = c.TS(ctx); err != nil {
		return nil, false, err
	}
	return marker, false, coordination.BeginRestore(ctx, etcd, *marker)
}

// split gives each file a region of its own, as it had when it was backed up, so that all stores write from the beginning.
func split(ctx context.Context, c *kvclient.Client, m *Manifest) error {
	var keys [][]byte
	for _, f := range m.Files[min(1, len(m.Files)):] {
		keys = append(keys, f.First)
	}
	return c.Split(ctx, keys)
}

// files are the pairs of a full backup, one file after the other.
type files struct {
	ctx  context.Context
	from objectstore.Store
	rest []File
	now  *reader
	// skip reports whether no pair between two keys is needed; the upper one is nil for the last file. nil: all are.
	skip func(from, to []byte) bool
}

var _ kvclient.Iterator = (*files)(nil)

// Next implements kvclient.Iterator.
func (f *files) Next() (key, val []byte, ok bool, err error) {
	for {
		if f.now == nil {
			for f.skip != nil && len(f.rest) > 0 && f.skip(f.rest[0].First, f.afterFirst()) {
				f.rest = f.rest[1:]
			}
			if len(f.rest) == 0 {
				return nil, nil, false, nil
			}
			if f.now, err = open(f.ctx, f.from, f.rest[0]); err != nil {
				return nil, nil, false, err
			}
			f.rest = f.rest[1:]
		}
		if key, val, ok, err = f.now.next(); ok || err != nil {
			return key, val, ok, err
		}
		if err := f.now.close(); err != nil {
			return nil, nil, false, err
		}
		f.now = nil
	}
}

// afterFirst is the key that the second file begins with.
func (f *files) afterFirst() []byte {
	if len(f.rest) < 2 {
		return nil
	}
	return f.rest[1].First
}

// Close implements kvclient.Iterator.
func (f *files) Close() {
	if f.now != nil {
		_ = f.now.close() // of a file that was only read
		f.now = nil
	}
}

// state gives what a restore writes first.
type state struct {
	pairs    kvclient.Iterator // nil: nothing
	progress func(pairs, bytes int64)
	check    func(key []byte) error // of keys of TiKV clients
	n, bytes int64
	version  []byte // of the schema: it is written when all else is there
}

var _ kvclient.Iterator = (*state)(nil)

// Next implements kvclient.Iterator.
func (f *state) Next() (key, val []byte, ok bool, err error) {
	for {
		if key, val, ok, err = f.pairs.Next(); err != nil || !ok {
			return nil, nil, false, err
		}
		if isOther(key) {
			if err := f.check(key); err != nil {
				return nil, nil, false, err
			}
		}
		f.bytes += int64(len(key) + len(val))
		if f.n++; f.progress != nil && f.n%reportEvery == 0 {
			f.progress(f.n, f.bytes)
		}
		if !catalog.IsVersionKey(key) {
			return key, val, true, nil
		}
		f.version = bytes.Clone(val)
	}
}

// Close implements kvclient.Iterator.
func (f *state) Close() { f.pairs.Close() }
