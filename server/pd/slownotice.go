package pd

import (
	"context"
	"strconv"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/internal/clock"
)

// A slow node may not receive the reports of other stores, for example behind a one-way firewall. But its member can lead only
// while it reaches etcd. The healthy members therefore write the ID of a slow leader to keySlowLeader.
const (
	keySlowLeader = "/scree/slow-leader"
	slowNoticeTTL = 10 * time.Second
)

// notifySlowLeaders runs until ctx is done.
func (s *Server) notifySlowLeaders(ctx context.Context) {
	clock.Every(ctx, evictionPoll, func() {
		leader := s.elections.leader.Load()
		if leader == s.elections.member || !s.avoids(leader) || s.slowNotice.Load() == leader {
			return
		}
		if err := s.writeSlowNotice(ctx, leader); err != nil && ctx.Err() == nil {
			s.o.Logger.Debug("cannot notify the slow leader of the placement drivers; retrying", "err", err)
		}
	})
}

func (s *Server) writeSlowNotice(ctx context.Context, member uint64) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Etcd.attemptTimeout())
	defer cancel()
	lease, err := s.client.Grant(ctx, int64(slowNoticeTTL/time.Second))
	if err == nil {
		_, err = s.client.Put(ctx, keySlowLeader, strconv.FormatUint(member, 16), clientv3.WithLease(lease.ID))
	}
	return err
}

// watchSlowNotices keeps s.slowNotice up to date until ctx is done. A notice that it misses expires, and is then written again.
func (s *Server) watchSlowNotices(ctx context.Context) {
	for {
		for change := range s.client.Watch(ctx, keySlowLeader) {
			for _, event := range change.Events {
				s.slowNotice.Store(recordedLeader(event.Kv)) // 0 for a deletion, which has no value
			}
		}
		s.slowNotice.Store(0)
		if clock.Sleep(ctx, memberRetry) != nil {
			return
		}
	}
}
