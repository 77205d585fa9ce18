package pd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"slices"
	"strconv"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/internal/net/zaplog"
)

// A member that has permanently lost its quorum can neither read nor write. Recover turns it into a single-member cluster while its
// process is stopped. The member may have missed the last writes that the others committed, so Recover advances everything that
// must never go backwards:
//
//	timestamps       to recoverAhead past both the stored bound and the clock
//	IDs              by recoverIDs
//	etcd revisions   by recoverRevisions, because gateways resume watches from the last revision that they saw
const (
	recoverAhead     = 10 * time.Second // several timestamp allocation windows
	recoverIDs       = 100_000_000
	recoverRevisions = 1000
)

// Recovery is the result of Recover.
type Recovery struct {
	// Lost lists the addresses of the members that were removed from the cluster.
	Lost []string
	// Known is the time, to within a few seconds, up to which this member had replicated the others' writes.
	Known time.Time
}

// Recover makes the member whose etcd data is in dir the only member of its cluster. It opens no listening ports.
func Recover(ctx context.Context, dir string, log *slog.Logger) (r Recovery, err error) {
	if !hasData(dir) {
		return r, fmt.Errorf("%s contains no placement driver data", dir)
	}
	if r.Lost, err = lostMembers(ctx, dir, log); err != nil {
		return r, err
	}
	etcd, err := startAlone(ctx, dir, log)
	if err != nil {
		return r, err
	}
	defer etcd.Close()
	r.Known, err = advance(ctx, v3client.New(etcd.Server), time.Now())
	return r, err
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
				return nil, fmt.Errorf("the placement driver at %s still runs: stop it first if the other members are permanently lost", u.Host)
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
	cfg.Dir, cfg.ForceNewCluster = dir, true
	cfg.ListenClientUrls, cfg.ListenPeerUrls = nil, nil
	cfg.TickMs, cfg.ElectionMs = 50, 250
	cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(zaplog.New(log))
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

// advance advances timestamps, IDs and etcd revisions, and deletes the leader record so that this member can lead immediately. It
// returns the previously stored timestamp bound.
func advance(ctx context.Context, etcd *clientv3.Client, now time.Time) (known time.Time, err error) {
	numbers := map[string]int64{keyTSO: 0, keyIDs: 0}
	for key := range numbers {
		resp, err := etcd.Get(ctx, key)
		if err != nil {
			return known, err
		}
		for _, kv := range resp.Kvs {
			if numbers[key], err = strconv.ParseInt(string(kv.Value), 10, 64); err != nil {
				return known, fmt.Errorf("stored %s is not a number: %w", key, err)
			}
		}
	}
	var writes errgroup.Group
	for range recoverRevisions {
		writes.Go(func() error {
			_, err := etcd.Put(ctx, keyRoot+"recovered", now.UTC().Format(time.RFC3339))
			return err
		})
	}
	if err := writes.Wait(); err != nil {
		return known, err
	}
	bound := max(numbers[keyTSO], now.UnixMilli()) + recoverAhead.Milliseconds()
	_, err = etcd.Txn(ctx).Then(
		clientv3.OpPut(keyTSO, strconv.FormatInt(bound, 10)), clientv3.OpPut(keyIDs, strconv.FormatInt(numbers[keyIDs]+recoverIDs, 10)),
		clientv3.OpDelete(keyLeader),
	).Commit()
	return time.UnixMilli(numbers[keyTSO]), err
}
