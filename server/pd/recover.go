package pd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.etcd.io/etcd/server/v3/storage/wal"

	"github.com/scree-db/scree/internal/net/zaplog"
)

// A member that has permanently lost its quorum can neither read nor write. Recover turns it into a single-member cluster while its
// process is stopped. The member may have missed the last writes that the others committed, so Recover advances everything that
// must never go backwards:
//
//	timestamps       to recoverAhead past both the stored bound and the clock
//	IDs              by recoverIDs
//	etcd revisions   by recoverRevisions, and at least to the clock's microseconds, because
//	                 gateways resume watches from the last revision that they saw
const (
	recoverAhead     = 10 * time.Second // several timestamp allocation windows
	recoverIDs       = 100_000_000
	recoverRevisions = 1_000_000_000
)

// Recovery is the result of Recover.
type Recovery struct {
	// Lost lists the addresses of the members that were removed from the cluster.
	Lost []string
	// Known is a time, by this member's clock, before which it has every acknowledged write. It is zero if unknown.
	Known time.Time
}

// Recover makes the member whose etcd data is in dir the only member of its cluster. It opens no listening ports.
func Recover(ctx context.Context, dir string, log *slog.Logger) (r Recovery, err error) {
	if !HasData(dir) {
		return r, fmt.Errorf("%s contains no placement driver data", dir)
	}
	if r.Lost, err = lostMembers(ctx, dir, log); err != nil {
		return r, err
	}
	self, err := ownID(dir, log)
	if err != nil {
		return r, err
	}
	err = rewrite(ctx, dir, log, func(etcd *clientv3.Client) (err error) {
		if r.Known, err = lastReplicatedStamp(ctx, etcd, self); err != nil {
			return err
		}
		return advance(ctx, etcd, time.Now())
	})
	if err != nil {
		return r, err
	}
	f, err := loadMemberFile(dir, log)
	if err != nil {
		return r, err
	}
	f.Peers, f.Solitary = nil, ""
	return r, f.save(dir)
}

// Recreate creates, in the empty directory dir, the only member of an existing cluster whose placement drivers are all lost. It
// learns stores and regions from the stores; see catchup.go. Ids continue at the clock's milliseconds, which no cluster has
// reached by counting, so they are safe before any store has reported.
func Recreate(ctx context.Context, dir string, clusterID uint64, log *slog.Logger) error {
	if HasData(dir) {
		return fmt.Errorf("%s contains placement driver data: use an empty directory", dir)
	}
	described, err := (&metapb.Cluster{Id: clusterID}).Marshal()
	if err != nil {
		return err
	}
	now := time.Now()
	return rewrite(ctx, dir, log, func(etcd *clientv3.Client) error {
		_, err := etcd.Txn(ctx).Then(
			clientv3.OpPut(keyClusterID, strconv.FormatUint(clusterID, 10)), clientv3.OpPut(keyCluster, string(described)),
			clientv3.OpPut(keyIDs, strconv.FormatInt(now.UnixMilli(), 10)), clientv3.OpPut(keyIncomplete, "1"),
			clientv3.OpPut(keyTSO, strconv.FormatInt(now.Add(recoverAhead).UnixMilli(), 10)),
		).Commit()
		return err
	})
}

// rewrite makes dir the only member of its cluster, applies change, and advances etcd's revision.
func rewrite(ctx context.Context, dir string, log *slog.Logger, change func(*clientv3.Client) error) error {
	etcd, err := startAlone(ctx, dir, log)
	if err != nil {
		return err
	}
	err = change(v3client.New(etcd.Server))
	revision := etcd.Server.KV().Rev()
	etcd.Close()
	if err != nil {
		return err
	}
	return skipRevisions(dir, max(revision+recoverRevisions, time.Now().UnixMicro()), log)
}

// skipRevisions moves a stopped etcd to a revision and marks all earlier ones as compacted, which makes watchers read again.
func skipRevisions(dir string, revision int64, log *slog.Logger) error {
	be := backend.NewDefaultBackend(zaplog.New(log), datadir.ToBackendFileName(dir))
	tx := be.BatchTx()
	tx.LockOutsideApply()
	tx.UnsafePut(schema.Key, mvcc.RevToBytes(mvcc.Revision{Main: revision}, mvcc.NewRevBytes()), []byte{})
	mvcc.UnsafeSetScheduledCompact(tx, revision)
	tx.Unlock()
	be.ForceCommit()
	return be.Close()
}

// lostMembers returns the addresses of the other members. It fails if one is reachable, because that member would continue
// separately from this one.
func lostMembers(ctx context.Context, dir string, log *slog.Logger) (lost []string, err error) {
	self, all, err := readMembers(dir, log)
	if err != nil {
		return nil, err
	}
	for _, m := range all {
		if uint64(m.ID) == self {
			if m.IsLearner {
				return nil, errors.New("this placement driver has not finished joining the cluster, so its data is incomplete")
			}
			continue
		}
		for _, addr := range m.ClientURLs {
			u, err := url.Parse(addr)
			if err != nil {
				return nil, fmt.Errorf("address of a placement driver: %w", err)
			}
			if isReachable(ctx, u.Host) {
				return nil, fmt.Errorf("the placement driver or node at %s still runs: stop it first if the other members' data is "+
					"permanently lost", u.Host)
			}
			lost = append(lost, u.Host)
		}
	}
	slices.Sort(lost)
	return lost, nil
}

// readMembers returns the ID of the member that owns dir, and all members of its cluster.
func readMembers(dir string, log *slog.Logger) (self uint64, all []*membership.Member, err error) {
	if self, err = ownID(dir, log); err != nil {
		return 0, nil, err
	}
	logger := zaplog.New(log)
	be := backend.NewDefaultBackend(logger, datadir.ToBackendFileName(dir))
	defer func() { err = errors.Join(err, be.Close()) }()
	members, _ := schema.NewMembershipBackend(logger, be).MustReadMembersFromBackend()
	for _, m := range members {
		all = append(all, m)
	}
	return self, all, nil
}

// ownID reads the member's ID from the metadata of its write-ahead log.
func ownID(dir string, log *slog.Logger) (id uint64, err error) {
	logger, path := zaplog.New(log), datadir.ToWALDir(dir)
	snapshots, err := wal.ValidSnapshotEntries(logger, path)
	if err != nil || len(snapshots) == 0 {
		return 0, fmt.Errorf("log of the placement driver in %s: no valid snapshot record: %w", path, err)
	}
	w, err := wal.OpenForRead(logger, path, snapshots[len(snapshots)-1])
	if err != nil {
		return 0, fmt.Errorf("log of the placement driver: %w", err)
	}
	defer w.Close()
	head, _, _, err := w.ReadAll()
	if err != nil {
		return 0, fmt.Errorf("log of the placement driver: %w", err)
	}
	var meta etcdserverpb.Metadata
	err = meta.Unmarshal(head)
	return meta.NodeID, err
}

func isReachable(ctx context.Context, addr string) bool {
	conn, err := (&net.Dialer{Timeout: healthTimeout}).DialContext(ctx, "tcp", addr)
	return err == nil && conn.Close() == nil
}

// startAlone starts etcd as a new single-member cluster.
func startAlone(ctx context.Context, dir string, log *slog.Logger) (*embed.Etcd, error) {
	cfg := embed.NewConfig()
	cfg.Dir, cfg.ForceNewCluster, cfg.InitialClusterToken = dir, HasData(dir), rand.Text()
	cfg.ListenClientUrls, cfg.ListenPeerUrls = nil, nil
	cfg.TickMs, cfg.ElectionMs = 50, 250
	logger, mute := zaplog.NewMutable(log)
	mute() // etcd logs the retries of its first moments as errors; failures are returned, and fatal ones still logged
	cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(logger)
	e, err := embed.StartEtcd(cfg)
	if err != nil {
		return nil, fmt.Errorf("start etcd: %w", err)
	}
	select {
	case <-e.Server.ReadyNotify():
		return e, nil
	case err = <-e.Err():
	case <-ctx.Done():
		err = ctx.Err()
	}
	e.Close()
	return nil, fmt.Errorf("etcd did not become ready: %w", err)
}

// lastReplicatedStamp returns the time of a member's last stamp in etcd, or the zero time if it has none. The member read its clock
// before it proposed the stamp, so every write that was acknowledged by then precedes the stamp in the log. The timestamp bound
// cannot serve for this, because it is ahead of the clock by a varying amount.
func lastReplicatedStamp(ctx context.Context, etcd clientv3.KV, member uint64) (time.Time, error) {
	resp, err := etcd.Get(ctx, memberKey(member))
	if err != nil || len(resp.Kvs) == 0 {
		return time.Time{}, err
	}
	stamp, err := strconv.ParseInt(string(resp.Kvs[0].Value), 10, 64)
	if err != nil {
		return time.Time{}, fmt.Errorf("stored %s is not a number: %w", memberKey(member), err)
	}
	return time.UnixMilli(stamp), nil
}

// advance advances timestamps and IDs, and deletes the leader record so that this member can lead immediately.
func advance(ctx context.Context, etcd *clientv3.Client, now time.Time) error {
	numbers := map[string]int64{keyTSO: 0, keyIDs: 0}
	for key := range numbers {
		resp, err := etcd.Get(ctx, key)
		if err != nil {
			return err
		}
		for _, kv := range resp.Kvs {
			if numbers[key], err = strconv.ParseInt(string(kv.Value), 10, 64); err != nil {
				return fmt.Errorf("stored %s is not a number: %w", key, err)
			}
		}
	}
	bound := max(numbers[keyTSO], now.UnixMilli()) + recoverAhead.Milliseconds()
	_, err := etcd.Txn(ctx).Then(
		clientv3.OpPut(keyTSO, strconv.FormatInt(bound, 10)), clientv3.OpPut(keyIDs, strconv.FormatInt(numbers[keyIDs]+recoverIDs, 10)),
		clientv3.OpDelete(keyLeader),
	).Commit()
	return err
}
