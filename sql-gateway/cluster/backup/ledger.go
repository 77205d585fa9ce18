package backup

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/kvproto/pkg/cdcpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// ledger is the cluster's record of the timestamp that each timeline has reached. It is stored with the rows, so it is copied and
// rolled back with them.
//
// A writer records a position after it has read all data up to it, and before it publishes the object. Therefore:
//
//   - A cluster that has a position in its ledger has the history that the object describes.
//   - The cluster that has written an object has its position, whenever the writer has crashed.
type ledger struct{ c *kvclient.Client }

const (
	// ledgerLifetime is how long the entry of a timeline stays after its last position.
	ledgerLifetime = 400 * 24 * time.Hour
	// includedMax is the maximum length of provenance.Includes.
	includedMax = 32
)

func ledgerKey(t timeline) []byte { return []byte(catalog.BackupTimelinePrefix + string(t)) }

// ledgerKeys returns the keys of the timelines of a kind, or of all if that is empty.
func ledgerKeys(kind string) kvclient.KeyRange {
	start := []byte(catalog.BackupTimelinePrefix + kind)
	return kvclient.KeyRange{Start: start, End: tablekey.PrefixNext(start)}
}

func decodeLedgerEntry(key, val []byte) (position, error) {
	if len(val) != 8 {
		return position{}, fmt.Errorf("meta key %q: the value has %d bytes, want 8", key, len(val))
	}
	return position{timeline(key[len(catalog.BackupTimelinePrefix):]), binary.BigEndian.Uint64(val)}, nil
}

// reached returns the last recorded timestamp of t, or zero.
func (l ledger) reached(ctx context.Context, t timeline) (uint64, error) {
	now, err := l.c.TS(ctx)
	if err != nil {
		return 0, err
	}
	val, err := l.c.Snapshot(now).Get(ctx, ledgerKey(t))
	if err != nil || val == nil {
		return 0, err
	}
	p, err := decodeLedgerEntry(ledgerKey(t), val)
	return p.ts, err
}

// record stores p and deletes the entries of expired. It returns a span that contains the commit timestamp.
func (l ledger) record(ctx context.Context, p position, expired ...position) (committed span, err error) {
	if committed.From, err = l.c.TS(ctx); err != nil {
		return span{}, err
	}
	for again := true; again; again = kvutil.IsRace(err) {
		err = kvutil.InTxn(ctx, l.c.Begin, func(txn *kvclient.Txn) error {
			txn.SetDiskFullOpt(kvrpcpb.DiskFullOpt_AllowedOnAlreadyFull)
			txn.SetPriority(kvrpcpb.CommandPri_High)
			for _, e := range expired {
				if err := txn.Delete(ledgerKey(e.timeline)); err != nil {
					return err
				}
			}
			return txn.Set(ledgerKey(p.timeline), binary.BigEndian.AppendUint64(nil, p.ts))
		})
	}
	if err != nil {
		return span{}, fmt.Errorf("record the backup's timeline in the cluster: %w", err)
	}
	committed.To, err = l.c.TS(ctx)
	return committed, err
}

// provenance relates a full backup or a raw key copy to the logs of its cluster, which its writer need not know.
type provenance struct {
	Timeline timeline `json:"timeline,omitempty"`
	// Recorded contains the commit timestamp of the ledger entry. A segment of that time names Timeline if it has the same history.
	Recorded span `json:"recorded,omitzero"`
	// Includes has the positions of all logs in the ledger that were at IncludesSince or later.
	Includes      []position `json:"includes,omitempty"`
	IncludesSince uint64     `json:"includes_since,omitempty"`
}

// excludes reports whether the cluster is known to have lacked the position of a log.
func (p *provenance) excludes(log position) bool {
	return p.Timeline != "" && log.timeline != "" && log.ts >= p.IncludesSince &&
		!slices.ContainsFunc(p.Includes, func(has position) bool { return has.timeline == log.timeline && has.ts >= log.ts })
}

// recordBackup records the position of a full backup, and deletes the expired entries. The result is valid after an error too, but
// no log confirms it then.
func (l ledger) recordBackup(ctx context.Context, at position) (provenance, error) {
	unrecorded := provenance{Timeline: at.timeline, IncludesSince: latest}
	now, err := l.c.TS(ctx)
	if err != nil {
		return unrecorded, err
	}
	p := provenance{Timeline: at.timeline, IncludesSince: tso.Sub(now, ledgerLifetime)}
	var expired []position
	err = kvutil.Each(l.c.Snapshot(now).Scan(ctx, ledgerKeys(""), false), func(key, val []byte) error {
		entry, err := decodeLedgerEntry(key, val)
		if entry.ts < p.IncludesSince {
			expired = append(expired, entry)
		} else if strings.HasPrefix(string(entry.timeline), logKind) {
			p.Includes = append(p.Includes, entry)
		}
		return err
	})
	if err != nil {
		return unrecorded, err
	}
	slices.SortFunc(p.Includes, func(a, b position) int { return cmp.Compare(b.ts, a.ts) })
	if len(p.Includes) > includedMax {
		p.Includes, p.IncludesSince = p.Includes[:includedMax], p.Includes[includedMax].ts+1
	}
	if p.Recorded, err = l.record(ctx, at, expired...); err != nil {
		return unrecorded, err
	}
	return p, nil
}

// snapshotsIn returns the timelines of the full backups and raw key copies that were recorded in a span.
func (l ledger) snapshotsIn(ctx context.Context, s span) (all []timeline, err error) {
	err = l.c.Changes(ctx, []kvclient.KeyRange{ledgerKeys(snapshotKind)}, s.From, s.To, func(rows []*cdcpb.Event_Row) error {
		for _, r := range rows {
			if r.OpType != cdcpb.Event_Row_DELETE {
				all = append(all, timeline(r.Key[len(catalog.BackupTimelinePrefix):]))
			}
		}
		return nil
	})
	return all, err
}
