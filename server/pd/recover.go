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

// A member whose majority is lost for good cannot read or write. Recover makes it the only one of its cluster, while its process is
// stopped. The last that the others agreed on may never have come here, so that everything that must not go backwards goes ahead:
//
//	timestamps           past the bound that is known here and past the clock, by recoverAhead
//	ids                  by recoverIDs
//	revisions of etcd    by recoverRevisions: watches of gateways go on from the last one that they saw
const (
	recoverAhead     = 10 * time.Second // several windows of timestamps
	recoverIDs       = 100_000_000
	recoverRevisions = 1000
)

// Recovery is what Recover has done.
type Recovery struct {
	// Lost are the addresses of the members that are no longer part of the cluster.
	Lost []string
	// Known is the time up to which this member has heard from the others, within some seconds.
	Known time.Time
}

// Recover makes the member whose etcd is in dir the only one. It listens nowhere.
func Recover(ctx context.Context, dir string, log *slog.Logger) (r Recovery, err error) {
	if !hasData(dir) {
		return r, fmt.Errorf("%s has no data of a placement driver", dir)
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

// lostMembers lists the other members, of which none may answer: it would go on without this one.
func lostMembers(ctx context.Context, dir string, log *slog.Logger) (lost []string, err error) {
	self, all, err := readMembers(dir, log)
	if err != nil {
		return nil, err
	}
	for _, m := range all {
		if uint64(m.ID) == self {
			if m.IsLearner {
				return nil, errors.New("this placement driver has not finished joining the others, and lacks a part of their records")
			}
			continue
		}
		for _, addr := range m.ClientURLs {
			u, err := url.Parse(addr)
			if err != nil {
				return nil, fmt.Errorf("address of a placement driver: %w", err)
			}
			if answers(ctx, u.Host) {
				return nil, fmt.Errorf("the placement driver at %s still runs: if the others are lost for good, stop it first", u.Host)
			}
			lost = append(lost, u.Host)
		}
	}
	slices.Sort(lost)
	return lost, nil
}

// readMembers reads who belongs to the cluster, and which of them has dir.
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

// ownID reads the id of the member from the head of its log.
func ownID(dir string, log *slog.Logger) (id uint64, err error) {
	logger, path := zaplog.New(log), datadir.ToWALDir(dir)
	snapshots, err := wal.ValidSnapshotEntries(logger, path)
	if err != nil || len(snapshots) == 0 {
		return 0, fmt.Errorf("log of the placement driver in %s: no valid start: %w", path, err)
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

func answers(ctx context.Context, addr string) bool {
	conn, err := (&net.Dialer{Timeout: healthTimeout}).DialContext(ctx, "tcp", addr)
	return err == nil && conn.Close() == nil
}

// startAlone starts etcd as a cluster of one member.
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
	return nil, fmt.Errorf("etcd does not get ready: %w", err)
}

// advance moves on what must not go backwards, and lets this member lead at once. It returns the bound of timestamps that was known.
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
