package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/executor/pairsort"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
)

// history iterates over the versions in a log up to timestamp at, in key order and newest first within a key.
//
// readHistory fills it from several goroutines. During that phase mu guards the fields up to tombstones. Afterwards a
// single goroutine iterates without locking.
type history struct {
	at        uint64
	variables map[string]string // global variables at the end of the newest segment

	mu         sync.Mutex
	sorter     *pairsort.Sorter
	last       uint64                  // end of the newest segment
	version    feature.Version         // greatest cluster version of the segments
	tombstones map[catalog.Data]uint64 // per table or index: versions below this timestamp are deleted

	it   *pairsort.Iterator
	next version // newest version of the next key
	more bool
}

// version is one value of a key, or its deletion.
type version struct {
	key, val []byte
	deleted  bool
}

// variablesOf returns the global variables to restore: those of the newest segment, or else those of the full backup.
func (s *Source) variablesOf(h *history) map[string]string {
	if h.last == 0 {
		return s.Variables
	}
	return h.variables
}

// segmentsMax is the number of segments that are read concurrently.
const segmentsMax = 8

// readHistory reads and sorts the log segments of s. Versions that do not fit in memory spill to dir.
func (s *Source) readHistory(ctx context.Context, dir *spill.Dir) (*history, error) {
	h := &history{at: s.At, tombstones: make(map[catalog.Data]uint64), sorter: pairsort.New(nil, dir)}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(segmentsMax)
	for _, seg := range s.log {
		if seg.name != "" {
			g.Go(func() error { return h.read(ctx, s, seg) })
		}
	}
	err := g.Wait()
	if err == nil {
		h.it, err = h.sorter.Sorted()
	}
	if err == nil {
		err = h.advance()
	}
	if err != nil {
		return nil, errors.Join(err, h.close())
	}
	return h, nil
}

func (h *history) read(ctx context.Context, s *Source, seg segment) error {
	var composite, val []byte
	head, err := s.readSegment(ctx, seg, func(key []byte, ts uint64, value []byte) error {
		if ts > h.at {
			return nil
		}
		if d, all, ok := catalog.DataOf(key); ok && all && value == nil {
			h.addTombstone(d, ts)
			return nil
		}
		composite = memcmp.AppendUint64Desc(memcmp.AppendBytes(composite[:0], key), ts)
		val = append(val[:0], 0)
		if value != nil {
			val[0] = 1
		}
		h.mu.Lock()
		defer h.mu.Unlock()
		return h.sorter.Add(composite, append(val, value...), false)
	})
	if err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.version = max(h.version, head.ClusterVersion)
	if head.To > h.last {
		h.last, h.variables = head.To, head.Variables
	}
	return nil
}

// readSegment calls visit for each version in seg. It fails if the segment belongs to another cluster.
func (s *Source) readSegment(
	ctx context.Context, seg segment, visit func(key []byte, ts uint64, val []byte) error,
) (segmentHead, error) {
	in, err := s.location.Get(ctx, seg.name)
	if err != nil {
		return segmentHead{}, err
	}
	head, err := readSegment(in, seg.link, visit)
	if err == nil && head.ClusterID != s.ClusterID {
		err = errors.New("segment belongs to another cluster")
	}
	if err = errors.Join(err, in.Close()); err != nil {
		err = fmt.Errorf("%s: %w", seg.name, err)
	}
	return head, err
}

func (h *history) addTombstone(d catalog.Data, ts uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.tombstones[d] = max(h.tombstones[d], ts)
}

// isLive reports whether the version of key at ts is not covered by a prefix tombstone.
func (h *history) isLive(key []byte, ts uint64) bool {
	d, _, ok := catalog.DataOf(key)
	return !ok || ts >= h.tombstones[d]
}

func (h *history) advance() error {
	for {
		composite, val, ok, err := h.it.Next()
		if h.more = ok; err != nil || !ok {
			return err
		}
		key, rest, err := memcmp.DecodeBytes(composite, h.next.key[:0])
		if err != nil {
			return err
		}
		ts, _, err := memcmp.DecodeUint64Desc(rest)
		if err != nil {
			return err
		}
		h.next.key = key
		if h.isLive(key, ts) {
			h.next.deleted, h.next.val = val[0] == 0, append(h.next.val[:0], val[1:]...)
			return nil
		}
	}
}

// popNewest copies the newest version of the next key to v and skips its older versions. If v is a deletion, before is the last
// value before it, or nil if the log has none.
func (h *history) popNewest(v *version) (before []byte, err error) {
	v.key, v.val, v.deleted = append(v.key[:0], h.next.key...), append(v.val[:0], h.next.val...), h.next.deleted
	for {
		if err := h.advance(); err != nil || !h.more || !bytes.Equal(h.next.key, v.key) {
			return before, err
		}
		if v.deleted && before == nil && !h.next.deleted {
			before = bytes.Clone(h.next.val)
		}
	}
}

func (h *history) close() (err error) {
	if h.it != nil {
		err = h.it.Close()
	}
	return errors.Join(err, h.sorter.Close())
}
