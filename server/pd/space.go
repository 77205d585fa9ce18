package pd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/internal/clock"
)

// This file keeps etcd's database below its quota. At the quota etcd raises the NOSPACE alarm and refuses all writes, which stops
// timestamps, and it never clears the alarm itself. etcd's periodic compaction frees pages, but only defragmentation shrinks
// the file.
const (
	spacePoll = time.Second
	// Above pressureRatio of the quota, all history is compacted. Below relievedRatio, an alarm is cleared.
	pressureRatio, relievedRatio = 0.8, 0.95
	// reclaimPause is the pause after an attempt that has failed or has not ended the pressure.
	reclaimPause = 10 * time.Second
	// fragmentedBytes is the least free space for which a database is defragmented without pressure, if that is half of it.
	fragmentedBytes = 64 << 20
)

var (
	quotaUsed = promauto.NewGauge(prometheus.GaugeOpts{
		Name: "scree_pd_etcd_quota_used_ratio", Help: "Size of etcd's database as a fraction of its quota.",
	})
	noSpace = promauto.NewGauge(prometheus.GaugeOpts{
		Name: "scree_pd_etcd_no_space", Help: "1 while etcd refuses writes because a member has reached its quota.",
	})
	defragmentations = promauto.NewCounter(prometheus.CounterOpts{
		Name: "scree_pd_etcd_defragmentations_total", Help: "Number of defragmentations of etcd's database.",
	})
)

// spaceUsage describes this member's database.
type spaceUsage struct {
	size, free, quota int64
	alarms            []*etcdserverpb.AlarmMember // NOSPACE, of any member
}

func (u spaceUsage) ratio() float64 { return float64(u.size) / float64(u.quota) }

func (u spaceUsage) underPressure() bool { return len(u.alarms) > 0 || u.ratio() > pressureRatio }

// needsDefragmentation reports whether the gain is worth the pause, which grows with the live data. During an alarm, the count of
// free pages is stale, because only writes update it.
func (u spaceUsage) needsDefragmentation() bool {
	return len(u.alarms) > 0 || u.free >= max(fragmentedBytes, u.size/2) || u.underPressure() && u.free >= u.quota/20
}

// measureSpace returns the usage and publishes it as metrics.
func (s *Server) measureSpace() spaceUsage {
	db := s.etcd.Server.Backend()
	u := spaceUsage{size: db.Size(), free: db.Size() - db.SizeInUse(), quota: s.o.Etcd.QuotaBytes}
	u.alarms = slices.DeleteFunc(s.etcd.Server.Alarms(), func(a *etcdserverpb.AlarmMember) bool {
		return a.Alarm != etcdserverpb.AlarmType_NOSPACE
	})
	quotaUsed.Set(u.ratio())
	noSpace.Set(float64(min(len(u.alarms), 1)))
	return u
}

// watchSpace reclaims space as needed until ctx is done.
func (s *Server) watchSpace(ctx context.Context) {
	for pause := spacePoll; clock.Sleep(ctx, pause) == nil; {
		pause = spacePoll
		u, err := s.reclaimSpace(ctx)
		switch {
		case ctx.Err() != nil:
		case err != nil:
			s.o.Logger.Error("cannot reclaim space in etcd's database", "err", err)
			pause = reclaimPause
		case u.underPressure():
			s.o.Logger.Warn("etcd's database is close to its quota; raise pd.quota-backend-bytes if this persists",
				"bytes", u.size, "quota", u.quota)
			pause = reclaimPause
		}
	}
}

// reclaimSpace compacts, defragments and clears alarms, each only if needed. It returns the usage afterwards.
func (s *Server) reclaimSpace(ctx context.Context) (spaceUsage, error) {
	u := s.measureSpace()
	if u.underPressure() {
		_, err := s.client.Compact(ctx, s.etcd.Server.KV().Rev(), clientv3.WithCompactPhysical())
		if err != nil && !errors.Is(err, rpctypes.ErrCompacted) { // another member was first
			return u, fmt.Errorf("compact etcd's history: %w", err)
		}
		u = s.measureSpace()
	}
	if u.needsDefragmentation() {
		if err := s.defragmentInTurn(ctx, u); err != nil {
			return u, fmt.Errorf("defragment etcd's database: %w", err)
		}
		u = s.measureSpace()
	}
	if len(u.alarms) > 0 && u.ratio() >= relievedRatio {
		return u, fmt.Errorf("etcd refuses writes: it has %d bytes of live data, and its quota is %d; raise pd.quota-backend-bytes",
			u.size, u.quota)
	}
	// The alarms of other members are cleared too, because they may be down. One that is still full raises its alarm again.
	for _, a := range u.alarms {
		disarm := &etcdserverpb.AlarmRequest{Action: etcdserverpb.AlarmRequest_DEACTIVATE, MemberID: a.MemberID, Alarm: a.Alarm}
		if _, err := s.etcd.Server.Alarm(ctx, disarm); err != nil {
			return u, fmt.Errorf("clear etcd's NOSPACE alarm: %w", err)
		}
		s.o.Logger.Warn("etcd had reached its quota; it accepts writes again", "member", fmt.Sprintf("%x", a.MemberID))
	}
	return s.measureSpace(), nil
}
