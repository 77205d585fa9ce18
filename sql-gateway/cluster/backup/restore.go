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
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// RestoreOptions configures Restore.
type RestoreOptions struct {
	From objectstore.Store
	// At is the timestamp to restore to. Zero selects the newest state.
	At uint64
	// Spill receives the log changes that do not fit in memory.
	Spill *spill.Dir
	// Keyspaces returns the IDs of the cluster's keyspaces by name. It is nil if there are none.
	Keyspaces func(ctx context.Context) (map[string]uint32, error)
	// Progress, if not nil, is called periodically with the totals written so far.
	Progress func(pairs, bytes int64)
}

// Restored summarizes a restore.
type Restored struct {
	Time         time.Time // point in time that was restored
	Pairs, Bytes int64
	// RawPairs is the number of raw keys included in Pairs. RawTime is the time at which they were backed up.
	RawPairs int64
	RawTime  time.Time
	// AnnounceErr is why large tables could not be announced to the stores. They get their columnar replicas from scans then.
	AnnounceErr error
}

// Restore restores a backup into a cluster that has no tables and no gateway yet. After an error, repeating the call resumes the
// restore. No gateway can start until the restore has succeeded.
func Restore(ctx context.Context, c *kvclient.Client, etcd *clientv3.Client, o RestoreOptions) (*Restored, error) {
	contents, err := Inspect(ctx, o.From)
	if err != nil {
		return nil, err
	}
	if ok, err := c.CanIngest(ctx); !ok || err != nil {
		return nil, errors.Join(errors.New("restore: some stores are unavailable or run an older release"), err)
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

func restore(
	ctx context.Context, c *kvclient.Client, etcd *clientv3.Client, contents *Contents, o *RestoreOptions,
) (_ *Restored, err error) {
	known, err := coordination.FindRestore(ctx, etcd)
	if err != nil {
		return nil, err
	}
	// keep the first attempt's target; the log may have grown
	if known != nil && o.At == 0 && contents.isFromCluster(known.ClusterID) {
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
	if raw.api == kvrpcpb.APIVersion_V1TTL { // V1TTL has neither transactions nor gateways
		err := raw.write(ctx)
		return raw.result(new(ingestIterator)), err
	}
	store := catalog.FromClient(c)
	marker, opened, err := beginRestore(ctx, c, store, etcd, known, s)
	if err != nil {
		return nil, err
	}
	log, err := s.readHistory(ctx, o.Spill)
	if err != nil {
		return nil, err
	}
	all := &ingestIterator{progress: o.Progress, check: raw.checkClientKey}
	if !opened {
		all.pairs = s.pairs(ctx, log, nil)
		err = all.write(ctx, c, raw, store, marker.TS)
	}
	if err = errors.Join(err, log.close()); err != nil {
		return nil, err
	}
	if err := coordination.EndRestore(ctx, etcd, s.variablesOf(log)); err != nil {
		return nil, err
	}
	done := raw.result(all)
	done.AnnounceErr = announceTables(ctx, c)
	return done, nil
}

// announceTables has the stores build the columnar replicas of the large tables. No gateway has seen their rows arrive.
func announceTables(ctx context.Context, c *kvclient.Client) error {
	tables, err := catalog.ReadLargeTables(ctx, catalog.FromClient(c), distsql.AnnounceRows)
	for _, t := range tables {
		err = errors.Join(err, distsql.Announce(ctx, c, t.StoredScans()))
	}
	return err
}

// write ingests the transactional pairs at ts, restores the raw keys, and then allows gateways to start.
func (f *ingestIterator) write(ctx context.Context, c *kvclient.Client, raw *rawRestore, store catalog.Store, ts uint64) error {
	defer f.Close()
	if err := preSplit(ctx, c, raw.s.Manifest); err != nil {
		return err
	}
	if err := c.Ingest(ctx, ts, f); err != nil {
		return err
	}
	raw.txnPairs = f
	if err := raw.write(ctx); err != nil {
		return err
	}
	return catalog.OpenSchema(ctx, store, ts, f.version)
}

// beginRestore prevents gateways from starting and records the restore in etcd. known is the record of an interrupted restore, or
// nil. beginRestore returns the record, and whether the interrupted restore had already written all data and opened the schema.
func beginRestore(
	ctx context.Context, c *kvclient.Client, store catalog.Store, etcd *clientv3.Client, known *coordination.Restore, s *Source,
) (*coordination.Restore, bool, error) {
	if known != nil {
		if known.ClusterID != s.ClusterID || known.Backup != s.At {
			return nil, false, errors.New("the restore of another backup is unfinished: finish it, or start with new data directories")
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

// preSplit creates one region per data file, as at backup time, so that all stores share the writes from the start.
func preSplit(ctx context.Context, c *kvclient.Client, m *Manifest) error {
	var keys [][]byte
	for _, f := range m.Files[min(1, len(m.Files)):] {
		keys = append(keys, f.First)
	}
	return c.Split(ctx, keys)
}

// filesIterator iterates over the pairs of a full backup, file by file.
type filesIterator struct {
	ctx     context.Context
	from    objectstore.Store
	rest    []File
	current *reader
	// skip reports whether a file that spans the keys from..to can be skipped. to is nil for the last file. If skip is nil, all
	// files are read.
	skip func(from, to []byte) bool
}

var _ kvclient.Iterator = (*filesIterator)(nil)

// Next implements kvclient.Iterator.
func (f *filesIterator) Next() (key, val []byte, ok bool, err error) {
	for {
		if f.current == nil {
			for f.skip != nil && len(f.rest) > 0 && f.skip(f.rest[0].First, f.secondFileStart()) {
				f.rest = f.rest[1:]
			}
			if len(f.rest) == 0 {
				return nil, nil, false, nil
			}
			if f.current, err = openFile(f.ctx, f.from, f.rest[0]); err != nil {
				return nil, nil, false, err
			}
			f.rest = f.rest[1:]
		}
		if key, val, ok, err = f.current.next(); ok || err != nil {
			return key, val, ok, err
		}
		if err := f.current.close(); err != nil {
			return nil, nil, false, err
		}
		f.current = nil
	}
}

// secondFileStart returns the first key of the second remaining file, or nil if there is none.
func (f *filesIterator) secondFileStart() []byte {
	if len(f.rest) < 2 {
		return nil
	}
	return f.rest[1].First
}

// Close implements kvclient.Iterator.
func (f *filesIterator) Close() {
	if f.current != nil {
		_ = f.current.close() // read-only, so the error is irrelevant
		f.current = nil
	}
}

// ingestIterator yields the transactional pairs that a restore ingests. It counts them, validates the keys of TiKV clients, and
// withholds the schema version.
type ingestIterator struct {
	pairs    kvclient.Iterator // nil if there is nothing to ingest
	progress func(pairs, bytes int64)
	check    func(key []byte) error // validates the keys of TiKV clients
	n, bytes int64
	version  []byte // schema version; written after everything else
}

var _ kvclient.Iterator = (*ingestIterator)(nil)

// Next implements kvclient.Iterator.
func (f *ingestIterator) Next() (key, val []byte, ok bool, err error) {
	for {
		if key, val, ok, err = f.pairs.Next(); err != nil || !ok {
			return nil, nil, false, err
		}
		if isClientKey(key) {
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
func (f *ingestIterator) Close() { f.pairs.Close() }
