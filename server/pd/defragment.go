package pd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/channel"
)

// A member applies nothing while it defragments, and all members need that at the same moment, as they have the same history. They
// take turns by a lock in etcd. Leaders go last, so that their leadership moves once, to a member that has had its turn.
const (
	keyDefragmenting = "/scree/defragmenting"
	// defragmentingTTL frees the lock of a member that has died. The holder cannot renew it, because it applies nothing.
	defragmentingTTL = 5 * time.Minute
	// followersWait bounds a leader's wait for the others, which may be down or have no need to defragment.
	followersWait = time.Minute
	turnPoll      = 250 * time.Millisecond
)

// defragmentInTurn defragments once no other member does. During an alarm it does not wait: etcd refuses the lock like any write,
// so there is no availability to protect. Nor does a member that is still starting.
func (s *Server) defragmentInTurn(ctx context.Context, u spaceUsage) error {
	for since := s.o.Now(); len(u.alarms) == 0 && s.service != nil && s.voters() > 1; u = s.measureSpace() {
		if s.o.Now().Sub(since) > followersWait || s.followersDefragmented(ctx, u) {
			lock, err := s.lockDefragmentation(ctx)
			if err != nil {
				return err
			}
			if lock != clientv3.NoLease {
				return s.defragmentLocked(ctx, lock)
			}
		}
		if err := clock.Sleep(ctx, turnPoll); err != nil {
			return err
		}
	}
	return s.defragment()
}

// defragmentLocked steps down, defragments and releases the lock, also if the member is stopping.
func (s *Server) defragmentLocked(ctx context.Context, lock clientv3.LeaseID) error {
	err := s.stepDown(ctx)
	if err == nil {
		err = s.defragment()
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	return errors.Join(err, s.elections.revoke(ctx, lock))
}

func (s *Server) defragment() error {
	db := s.etcd.Server.Backend()
	before := db.Size()
	s.o.Logger.Info("defragmenting etcd's database", "bytes", before)
	if err := s.etcd.Server.Defragment(); err != nil {
		return err
	}
	defragmentations.Inc()
	s.o.Logger.Info("defragmented etcd's database", "bytes_before", before, "bytes", db.Size(), "quota", s.o.Etcd.QuotaBytes)
	return nil
}

// lockDefragmentation returns the lease that holds the lock, or NoLease if another member has it.
func (s *Server) lockDefragmentation(ctx context.Context) (clientv3.LeaseID, error) {
	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()
	if held, err := s.client.Get(ctx, keyDefragmenting); err != nil || len(held.Kvs) > 0 {
		return clientv3.NoLease, err
	}
	lease, err := s.client.Grant(ctx, int64(defragmentingTTL/time.Second))
	if err != nil {
		return clientv3.NoLease, err
	}
	vacant := clientv3.Compare(clientv3.CreateRevision(keyDefragmenting), "=", 0)
	resp, err := s.client.Txn(ctx).If(vacant).Then(clientv3.OpPut(keyDefragmenting, s.Addr(), clientv3.WithLease(lease.ID))).Commit()
	if err == nil && resp.Succeeded {
		return lease.ID, nil
	}
	return clientv3.NoLease, errors.Join(err, s.elections.revoke(ctx, lease.ID))
}

// followersDefragmented reports whether the members that precede this one have had their turn: followers precede etcd's
// leader, which precedes the placement driver's. A member has had it if its database is closer in size to this one's live data than
// to its file.
func (s *Server) followersDefragmented(ctx context.Context, u spaceUsage) bool {
	list := s.listMembers()
	rank := func(id uint64) int {
		return slices.Index([]uint64{list.leader.GetMemberId(), list.etcdLeader.GetMemberId(), id}, id)
	}
	return !slices.ContainsFunc(list.all, func(m *pdpb.Member) bool {
		if rank(m.MemberId) <= rank(s.elections.member) {
			return false
		}
		size, err := s.databaseSize(ctx, m.Name)
		if err != nil {
			s.o.Logger.Debug("placement driver does not answer", "address", m.Name, "err", err)
		}
		return err != nil || size > u.size-u.free/2
	})
}

func (s *Server) databaseSize(ctx context.Context, addr string) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, witnessTimeout)
	defer cancel()
	conn, err := channel.Dial(addr, grpc.WithTransportCredentials(s.o.TLS.Credentials()))
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	status, err := etcdserverpb.NewMaintenanceClient(conn).Status(ctx, &etcdserverpb.StatusRequest{})
	return status.GetDbSize(), err
}

// stepDown hands over the leadership of etcd and of the placement driver, if this member has either.
func (s *Server) stepDown(ctx context.Context) error {
	if err := s.etcd.Server.TryTransferLeadershipOnShutdown(); err != nil {
		return fmt.Errorf("transfer etcd's leadership: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, followersWait)
	defer cancel()
	for {
		if term := s.service.lead.Load(); term != nil && !term.leadership.yielded.Swap(true) {
			term.leadership.signalLost()
		}
		resp, err := s.client.Get(ctx, keyLeader)
		if err == nil && len(resp.Kvs) > 0 && recordedLeader(resp.Kvs[0]) != s.elections.member {
			return nil
		}
		if late := clock.Sleep(ctx, memberRetry); late != nil {
			return fmt.Errorf("transfer the placement driver's leadership: %w", errors.Join(err, late))
		}
	}
}
