package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
)

// RestoreOptions configures Restore.
type RestoreOptions struct {
	From     objectstore.Store
	Dispatch Dispatch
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
	// Warnings is as in Source.
	Warnings []string
}

// Restore restores a backup into an empty cluster. After an error, repeating the call resumes the restore. Until it has succeeded,
// the schema cannot change. If the cluster has had no gateway yet, none can start either.
func Restore(ctx context.Context, c *kvclient.Client, etcd *clientv3.Client, o RestoreOptions) (*Restored, error) {
	contents, err := Inspect(ctx, o.From)
	if err != nil {
		return nil, err
	}
	if ok, err := c.CanIngest(ctx); !ok || err != nil {
		return nil, errors.Join(errors.New("restore: some stores are unavailable"), err)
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
	known, online, err := findRestore(ctx, c, etcd)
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
	if known != nil && !contents.hasHistoryOf(known) {
		return nil, errOtherRestore
	}
	raw, err := newRawRestore(ctx, c, s, o)
	if err != nil {
		return nil, err
	}
	if raw.api == kvrpcpb.APIVersion_V1TTL { // V1TTL has neither transactions nor gateways
		err := raw.write(ctx)
		return raw.result(), err
	}
	r := &clusterRestore{RestoreOptions: o, c: c, etcd: etcd, raw: raw, marker: known}
	if online {
		err = r.runOnline(ctx, s)
	} else {
		err = r.runOffline(ctx, s)
	}
	if err != nil {
		return nil, err
	}
	done := raw.result()
	done.AnnounceErr = announceTables(ctx, c)
	return done, nil
}

// findRestore returns the marker of an interrupted restore, or nil, and whether gateways may be running.
func findRestore(ctx context.Context, c *kvclient.Client, etcd *clientv3.Client) (_ *coordination.Restore, online bool, err error) {
	if known, err := coordination.FindRestore(ctx, etcd); err != nil || known != nil {
		return known, false, err
	}
	if api, err := c.APIVersion(ctx); err != nil || api == kvrpcpb.APIVersion_V1TTL {
		return nil, false, err
	}
	return catalog.FindOnlineRestore(ctx, catalog.FromClient(c))
}

// clusterRestore holds the state of one Restore call.
type clusterRestore struct {
	*RestoreOptions
	c    *kvclient.Client
	etcd *clientv3.Client
	raw  *rawRestore
	// marker is that of an interrupted attempt, or nil until this one has stored one.
	marker *coordination.Restore
}

// runOffline restores s into a cluster that has had no gateway.
func (o *clusterRestore) runOffline(ctx context.Context, s *Source) error {
	if err := o.c.Features().RequireVersion(ctx, s.ClusterVersion, "this backup"); err != nil { // before the schema is closed
		return err
	}
	marker, opened, err := beginRestore(ctx, o.c, catalog.FromClient(o.c), o.etcd, o.marker, s)
	if err != nil {
		return err
	}
	r, err := s.replayInto(ctx, o.c, o.Spill)
	if err != nil {
		return err
	}
	if !opened {
		d := &dispatcher{Dispatch: o.Dispatch, c: o.c, location: r.filesLocation(), progress: o.raw.totals.add}
		err = writeAll(ctx, d, r, o.raw, marker.TS)
	}
	if err = errors.Join(err, r.close()); err != nil {
		return err
	}
	return coordination.EndRestore(ctx, o.etcd, s.variablesOf(r.history))
}

// announceTables has the stores build the columnar replicas of the large tables. No gateway has seen their rows arrive.
func announceTables(ctx context.Context, c *kvclient.Client) error {
	tables, err := catalog.ReadLargeTables(ctx, catalog.FromClient(c), distsql.AnnounceRows)
	for _, t := range tables {
		err = errors.Join(err, distsql.Announce(ctx, c, t.StoredScans()))
	}
	return err
}

// writeAll ingests the transactional pairs at ts, restores the raw keys, and then allows gateways to start.
func writeAll(ctx context.Context, d *dispatcher, r *replay, raw *rawRestore, ts uint64) error {
	whole := &wholeCluster{replay: r, check: raw.checkClientKey}
	all, starts, err := r.imports(ctx, whole, ts)
	if err != nil {
		return err
	}
	if err := d.importAll(ctx, all, starts); err != nil {
		return err
	}
	if v := whole.version; v.Key != nil {
		raw.totals.add(1, int64(len(v.Key)+len(v.Value)))
	}
	if err := raw.write(ctx); err != nil {
		return err
	}
	return catalog.OpenSchema(ctx, leaderStore{catalog.FromClient(d.c), d.c}, ts, whole.version.Value)
}

// leaderStore reads the past at leaders. A follower considers a timestamp complete even if it has not yet applied an ingestion at
// that timestamp.
type leaderStore struct {
	catalog.Store
	c *kvclient.Client
}

// BeginAt implements catalog.Store.
func (s leaderStore) BeginAt(ts uint64) catalog.Txn {
	txn := s.c.BeginAt(ts)
	txn.Snapshot().From(kvclient.FromLeader)
	return txn.Internal()
}

// beginRestore prevents gateways from starting and records the restore in etcd. known is the record of an interrupted restore, or
// nil. beginRestore returns the record, and whether the interrupted restore had already written all data and opened the schema.
func beginRestore(
	ctx context.Context, c *kvclient.Client, store catalog.Store, etcd *clientv3.Client, known *coordination.Restore, s *Source,
) (*coordination.Restore, bool, error) {
	if known != nil {
		if err := checkSameRestore(known, s); err != nil {
			return nil, false, err
		}
		opened, err := catalog.CloseSchema(ctx, store, known)
		return known, opened, err
	}
	_, err := timestampAfter(ctx, c, s)
	if err != nil {
		return nil, false, err
	}
	if _, err := catalog.CloseSchema(ctx, store, nil); err != nil {
		return nil, false, err
	}
	marker := &coordination.Restore{ClusterID: s.ClusterID, Backup: s.At, Position: s.identity(), Closes: true}
	if marker.TS, err = c.TS(ctx); err != nil {
		return nil, false, err
	}
	return marker, false, coordination.BeginRestore(ctx, etcd, *marker)
}

var errOtherRestore = errors.New("the restore of another backup is unfinished: finish it, or start with new data directories")

// hasHistoryOf reports whether c has the history with which an interrupted restore has begun, as far as its marker records that.
func (c *Contents) hasHistoryOf(known *coordination.Restore) bool {
	p, recorded := parsePosition(known.Position)
	return !recorded || c.hasPosition(p)
}

// checkSameRestore returns an error unless the interrupted restore with the marker known is one of s.
func checkSameRestore(known *coordination.Restore, s *Source) error {
	if known.ClusterID != s.ClusterID || known.Backup != s.At {
		return errOtherRestore
	}
	return nil
}

// timestampAfter returns a new timestamp of the cluster, which must be later than all those in s.
func timestampAfter(ctx context.Context, c *kvclient.Client, s *Source) (uint64, error) {
	now, err := c.TS(ctx)
	if err == nil && now <= s.At {
		err = errors.New("the placement driver's clock is behind the time of the backup")
	}
	return now, err
}

// wholeCluster is the selection of all pairs. It validates the keys of TiKV clients, and withholds the schema version.
type wholeCluster struct {
	*replay
	check func(key []byte) error // validates the keyspace and API version of a TiKV client's key
	// version is the pair of the schema version, which is written after everything else. Only one task has its key.
	version kvclient.Pair
}

func (*wholeCluster) needsFile(kvclient.KeyRange) bool { return true }
func (*wholeCluster) needsChange([]byte) bool          { return true }
func (*wholeCluster) regionStart(first []byte) []byte  { return first }

func (w *wholeCluster) rule(key, val []byte) (backuptask.Rule, error) {
	sameFirstByte := backuptask.Rule{End: []byte{key[0] + 1}}
	switch {
	case key[0] == 0xff:
		return backuptask.Rule{}, w.check(key)
	case key[0] == keyspaceMode && w.raw != nil && w.raw.API == kvrpcpb.APIVersion_V2.String():
		if len(key) < keyspacePrefixLen {
			return backuptask.Rule{End: successor(key)}, w.check(key)
		}
		return backuptask.Rule{End: tablekey.PrefixNext(key[:keyspacePrefixLen])}, w.check(key)
	case isClientKey(key):
		return sameFirstByte, w.check(key)
	case catalog.IsVersionKey(key):
		w.version = kvclient.Pair{Key: bytes.Clone(key), Value: bytes.Clone(val)}
		return backuptask.Rule{End: successor(key), Skip: true}, nil
	case bytes.Compare(key, catalog.VersionKey()) < 0:
		return backuptask.Rule{End: catalog.VersionKey()}, nil
	case key[0] == 't' && w.kept != nil:
		return w.dataRule(key), nil
	}
	return sameFirstByte, nil
}
