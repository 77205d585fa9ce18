package raw

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
)

// Reader reads ranges of the default column family from one snapshot of a region, for the coprocessor. It omits the pairs that had
// expired when it was opened. It is not safe for concurrent use.
type Reader struct {
	form
	snap storage.Snapshot
	cf   storage.CF
	now  uint64

	it          storage.Iterator
	desc, begun bool
	userKeyBuf  []byte
	live, total int
}

// NewReader takes a snapshot of the region in pb. It returns a region error unless the region contains all of [start, end).
func (s *Service) NewReader(ctx context.Context, pb *kvrpcpb.Context, start, end []byte) (*Reader, error) {
	cf, err := s.admit(pb, "")
	if err != nil {
		return nil, err
	}
	if err := s.checkRange(start, end); err != nil {
		return nil, err
	}
	snap, err := s.snapshot(ctx, regionOf(pb), readOptionsOf(pb), s.bound(start))
	if err != nil {
		return nil, err
	}
	if r := snap.Region(); len(r.EndKey) > 0 && (len(end) == 0 || bytes.Compare(s.bound(end), r.EndKey) > 0) {
		return nil, join(&storage.RegionError{Pb: &errorpb.Error{
			Message:        fmt.Sprintf("key %x is not in region %d", end, r.Id),
			KeyNotInRegion: &errorpb.KeyNotInRegion{Key: s.bound(end), RegionId: r.Id, StartKey: r.StartKey, EndKey: r.EndKey},
		}}, snap.Close())
	}
	return &Reader{form: s.form, snap: snap, cf: cf, now: s.now()}, nil
}

// Snapshot returns the reader's snapshot, which is valid until Close.
func (r *Reader) Snapshot() storage.Snapshot { return r.snap }

// Seek makes Next read [start, end), in descending order if desc is set.
func (r *Reader) Seek(start, end []byte, desc bool) error {
	if err := r.closeIterator(); err != nil {
		return err
	}
	it, err := r.snap.NewIterator(storage.IterOptions{CF: r.cf, Lower: r.bound(start), Upper: r.bound(end)})
	if err != nil {
		return err
	}
	r.it, r.desc, r.begun = it, desc, false
	return nil
}

// Next returns the next pair of the range, which is valid until the next call. ok is false at the end.
func (r *Reader) Next() (key, val []byte, ok bool, err error) {
	for r.advance() {
		r.total++
		stored := r.it.Value()
		if err := r.it.Error(); err != nil {
			return nil, nil, false, err
		}
		val, _, live, err := r.userValue(stored, r.now)
		if err != nil {
			return nil, nil, false, err
		}
		if live {
			r.live++
			r.userKeyBuf, err = r.userKey(r.userKeyBuf[:0], r.it.Key())
			return r.userKeyBuf, val, err == nil, err
		}
	}
	return nil, nil, false, r.it.Error()
}

func (r *Reader) advance() bool {
	begun := r.begun
	r.begun = true
	switch {
	case begun && r.desc:
		return r.it.Prev()
	case begun:
		return r.it.Next()
	case r.desc:
		return r.it.Last()
	default:
		return r.it.First()
	}
}

// Counts returns how many pairs Next has returned, and how many it has read including expired ones.
func (r *Reader) Counts() (live, total int) { return r.live, r.total }

func (r *Reader) closeIterator() error {
	if r.it == nil {
		return nil
	}
	it := r.it
	r.it = nil
	return it.Close()
}

// Close releases the snapshot.
func (r *Reader) Close() error { return errors.Join(r.closeIterator(), r.snap.Close()) }
