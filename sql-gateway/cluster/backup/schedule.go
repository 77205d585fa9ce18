package backup

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// Schedule is the record of a backup schedule: its definition, the lease of the gateway that runs it, and its progress. The records
// are meta keys that no backup contains, so a restored cluster has no schedules, and no backup has their credentials.
type Schedule struct {
	Name string `json:"name"`
	// ClusterID marks the record as void in another cluster, to which the backup of an earlier release may have carried it.
	ClusterID uint64 `json:"cluster_id"`
	// Revision is the timestamp of the statement that has last changed the definition.
	Revision uint64 `json:"revision"`

	// Location is the path or URL that the statement gave. It may have credentials.
	Location  string        `json:"location"`
	KeyFile   string        `json:"key_file,omitempty"`
	FullEvery time.Duration `json:"full_every"`
	// Starts is a timestamp. Full backups are due at it, and at multiples of FullEvery before and after it.
	Starts    uint64        `json:"starts"`
	LogEvery  time.Duration `json:"log_every"`
	Retention time.Duration `json:"retention"`
	// Hold is how long the schedule can hold back garbage collection.
	Hold time.Duration `json:"hold"`
	// RateLimit is in bytes per second, and applies to full backups. Zero is no limit.
	RateLimit int64 `json:"rate_limit,omitempty"`

	// Owner and Expires are the lease of a coordination.Election.
	Owner   string `json:"owner,omitempty"`
	Expires uint64 `json:"expires,omitempty"`

	Progress
}

// Progress describes the backups in the location of a schedule. Its timestamps are zero until there is a full backup.
type Progress struct {
	// LogEnd is the end marker of the last flush. Unlike that in the location, a former owner cannot replace it with an older one.
	LogEnd span `json:"log_end"`
	// LogLineage completes LogEnd.
	LogLineage lineage `json:"log_lineage,omitzero"`
	// Announced is the end of the last flush in format 1, and stands in for the ledger there. It is stored before that flush writes,
	// so a later link of that format is of another history.
	Announced uint64 `json:"announced,omitempty"`
	// Earliest is the timestamp from which every one up to the end of the log can be restored.
	Earliest uint64 `json:"earliest,omitempty"`
	// LastFull is the timestamp of the newest full backup.
	LastFull uint64 `json:"last_full,omitempty"`
	// LogError and FullError are why the last attempt has failed, or empty. FullError also covers the deletion of expired backups.
	LogError  string `json:"log_error,omitempty"`
	FullError string `json:"full_error,omitempty"`
}

func (p *Progress) endMarker() link { return link{p.LogEnd, p.LogLineage} }

// Latest returns the end of the time since Earliest that can be restored, or zero.
func (p *Progress) Latest() uint64 { return max(p.LogEnd.To, p.Earliest) }

// Failing reports whether the last attempt of the log or of a full backup has failed.
func (p *Progress) Failing() bool { return p.LogError != "" || p.FullError != "" }

// NextFull returns the timestamp at which the full backup after LastFull is due, or zero if there is none yet.
func (s *Schedule) NextFull() uint64 {
	if s.LastFull == 0 {
		return 0
	}
	last, every := tso.Physical(s.LastFull), s.FullEvery.Milliseconds()
	elapsed := ((last-tso.Physical(s.Starts))%every + every) % every // Starts may be later than last
	return tso.Compose(last-elapsed+every, 0)
}

// lagMax is how long a flush may be overdue before State reports it. It covers a change of the owner.
const lagMax = time.Minute

// State summarizes the progress at the timestamp now.
func (s *Schedule) State(now uint64) string {
	switch {
	case s.Failing():
		return "failing"
	case s.LastFull == 0 || s.LogEnd.To == 0:
		return "starting"
	case tso.Add(s.LogEnd.To, s.LogEvery+lagMax) < now:
		return "behind"
	}
	return "running"
}

func scheduleKey(name string) []byte { return []byte(catalog.BackupSchedulePrefix + name) }

// barrierOf returns the ID of the GC barrier of a schedule.
func barrierOf(name string) string { return "backup schedule " + name }

// Schedules returns all schedules in the order of their names, and the timestamp at which they were read.
func (g *Gateway) Schedules(ctx context.Context) (all []*Schedule, now uint64, err error) {
	if now, err = g.Client.TS(ctx); err != nil {
		return nil, 0, err
	}
	keys := kvclient.KeyRange{Start: scheduleKey(""), End: tablekey.PrefixNext(scheduleKey(""))}
	err = kvutil.Each(g.Client.Snapshot(now).Scan(ctx, keys, false), func(key, val []byte) error {
		s, err := g.decodeSchedule(key, val)
		if s != nil {
			all = append(all, s)
		}
		return err
	})
	return all, now, err
}

// findSchedule returns the schedule with a name, or nil.
func (g *Gateway) findSchedule(ctx context.Context, name string) (*Schedule, error) {
	return g.modifySchedule(ctx, name, func(*kvclient.Txn, *Schedule) (*Schedule, error) { return nil, nil })
}

// decodeSchedule returns nil if there is no record, or if it is of another cluster.
func (g *Gateway) decodeSchedule(key, val []byte) (*Schedule, error) {
	if val == nil {
		return nil, nil
	}
	s := new(Schedule)
	if err := json.Unmarshal(val, s); err != nil {
		return nil, fmt.Errorf("meta key %q: %w", key, err)
	}
	if s.ClusterID != g.ClusterID {
		return nil, nil
	}
	return s, nil
}

// modifySchedule implements coordination.Election.Modify. It repeats change after a write conflict.
func (g *Gateway) modifySchedule(ctx context.Context, name string, change coordination.Change[Schedule]) (s *Schedule, err error) {
	key := scheduleKey(name)
	for {
		err = kvutil.InTxn(ctx, g.Client.Begin, func(txn *kvclient.Txn) error {
			txn.SetDiskFullOpt(kvrpcpb.DiskFullOpt_AllowedOnAlreadyFull) // backups go on, and the GC barrier with them
			txn.SetPriority(kvrpcpb.CommandPri_High)
			val, err := txn.Get(ctx, key)
			if err != nil {
				return err
			}
			if s, err = g.decodeSchedule(key, val); err != nil {
				return err
			}
			next, err := change(txn, s)
			if err != nil || next == nil {
				return err
			}
			s = next
			return kvutil.SetJSON(txn, key, s)
		})
		if !kvutil.IsRace(err) {
			return s, err
		}
	}
}
