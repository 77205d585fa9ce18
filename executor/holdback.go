package executor

import (
	"context"
	"errors"
	"io"
	"sync/atomic"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/spill"
)

const (
	// holdbackShare is the part of a query's memory, 1/8, that the Holdbacks of one pool use before they spill.
	holdbackShare = 8
	// HoldbackBytes bounds what is held back of one task. A join may have far more rows than a client ever reads.
	HoldbackBytes = 1 << 30
)

// HoldbackPool is the memory that the Holdbacks of concurrent tasks share. It is safe for concurrent use.
type HoldbackPool struct {
	Memory *Memory
	Dir    *spill.Dir // nil: rows are held in memory only
	used   atomic.Int64
}

func (p *HoldbackPool) reserve(size int64) bool {
	if p.used.Add(size) <= p.Memory.Share(holdbackShare, HoldbackBytes) && p.Memory.GrowSpare(size) {
		return true
	}
	p.used.Add(-size)
	return false
}

func (p *HoldbackPool) release(size int64) {
	p.used.Add(-size)
	p.Memory.Shrink(size)
}

// Holdback holds the output of a task that can fail and be repeated, until that output is final. A repetition need not produce the
// same rows in the same order: partial aggregates and ties differ. So no row of an attempt may be used before all are there.
//
// Add the batches, and then read them with Next, or discard them with Close. After either, it is empty and can be used again. It is
// not safe for concurrent use.
type Holdback struct {
	pool   *HoldbackPool
	fields []*tipb.FieldType
	room   int64 // the bound of added
	added  int64

	// The rows are those of the queue, then last. The last batch is not charged, so a stream whose batches are final one by one
	// costs nothing.
	batchQueue
	last []Batch
}

var _ Operator = (*Holdback)(nil)

// NewHoldback returns an empty Holdback for at most about room bytes.
func (p *HoldbackPool) NewHoldback(fields []*tipb.FieldType, room int64) *Holdback {
	return &Holdback{pool: p, fields: fields, room: room}
}

// Add takes ownership of a dense batch. It returns false if there is no room for more; the caller must then read all rows.
func (h *Holdback) Add(b Batch) bool {
	h.added += column.Size(b)
	if h.last = append(h.last, b); len(h.last) > 1 {
		if !h.store(h.last[0]) {
			return false
		}
		h.last = append(h.last[:0], b)
	}
	return h.added <= h.room
}

// store reports whether there was room for b. A full disk is no error: the rows before b can still be read.
func (h *Holdback) store(b Batch) bool {
	if h.writer == nil && h.pool.reserve(column.Size(b)) {
		h.kept = append(h.kept, b)
		return true
	}
	if h.pool.Dir == nil {
		return false
	}
	if h.writer == nil {
		h.writer = h.pool.Dir.NewWriter(h.fields)
	}
	return h.writer.Write(b) == nil
}

// Fields implements Operator.
func (h *Holdback) Fields() []*tipb.FieldType { return h.fields }

// Next implements Operator. The batches belong to the caller.
func (h *Holdback) Next(context.Context) (Batch, error) {
	if len(h.kept) > 0 {
		h.pool.release(column.Size(h.kept[0]))
	}
	if b, err := h.next(); !errors.Is(err, io.EOF) {
		return b, err
	}
	if err := h.clear(); err != nil {
		return Batch{}, err
	}
	if len(h.last) == 0 {
		h.added = 0
		return Batch{}, io.EOF
	}
	b := h.last[0]
	h.last = append(h.last[:0], h.last[1:]...)
	return b, nil
}

// Close implements Operator. It discards the rows, and may be called more than once.
func (h *Holdback) Close() error {
	for _, b := range h.kept {
		h.pool.release(column.Size(b))
	}
	h.last, h.added = nil, 0
	return h.clear()
}
