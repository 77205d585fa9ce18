package raftstore

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
)

// catchUpTimeout bounds the wait for a replica to apply the index at which it is compared.
const catchUpTimeout = 10 * time.Second

// ErrIndexPassed means that a replica has no view of its data at the requested index. A check at a later index may succeed.
var ErrIndexPassed = errors.New("the replica has no view at this index")

// Digest summarizes the data of a replica: all pairs of all column families, and the region's bounds.
type Digest struct {
	Sum   string // SHA-256, in hexadecimal
	Bytes uint64
}

// Digest reads this store's replica of a region as of an applied index. The index must be that of a checkpoint, or the end of the
// replica's log. pace is called with the size of each part that has been read, and may delay the next one.
func (c *checker) Digest(
	ctx context.Context, region uint64, replica *metapb.Peer, index uint64, pace func(context.Context, int) error,
) (d Digest, err error) {
	p, err := c.router.peerFor(storage.Region{ID: region, Peer: replica})
	if err != nil {
		return d, err
	}
	view, descriptor, err := c.viewAt(ctx, p, index)
	if err != nil {
		return d, err
	}
	source := &snapshotSource{view: view, region: descriptor}
	defer func() { err = errors.Join(err, source.Close()) }()
	sum := sha256.New()
	sum.Write(appendBytes(appendBytes(nil, descriptor.StartKey), descriptor.EndKey))
	for {
		chunk, err := source.Next()
		if c.router.regions.get(region) != p { // dropping the damaged files of a removed replica affects open views
			return Digest{}, ErrIndexPassed
		}
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			sum.Write(chunk)
			d.Bytes += uint64(len(chunk))
			err = pace(ctx, len(chunk))
		}
		if err != nil {
			return Digest{}, err
		}
	}
	d.Sum = hex.EncodeToString(sum.Sum(nil))
	return d, nil
}

// viewAt returns a view that has exactly the entries up to index, and the region at that point. It does not wake a hibernating
// peer.
func (c *checker) viewAt(ctx context.Context, p *peer, index uint64) (*engine.Snapshot, *metapb.Region, error) {
	if p.applied.Load() < index {
		ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
		defer cancel()
		if err := c.reader.awaitRead(ctx, p, &read{index: index, isOwn: true, done: make(chan error, 1)}); err != nil {
			return nil, nil, fmt.Errorf("the replica has applied %d of %d entries: %w", p.applied.Load(), index, err)
		}
	}
	view, exact := c.checkpoints.claim(p, index), true
	if view == nil {
		// SSTables enter the data before the applied index moves, so no later entry may exist when the view is taken.
		view = c.checkpoints.data.NewSnapshot()
		exact = p.logEnd.Load() <= index
	}
	st, err := loadState(view, p.regionID)
	// The keys of a region that is being merged may already be written by its target.
	if err == nil && (!exact || st.Region == nil || st.at.index != index || st.State != raft_serverpb.PeerState_Normal) {
		err = ErrIndexPassed
	}
	if err != nil {
		return nil, nil, errors.Join(err, view.Close())
	}
	return view, st.Region, nil
}
