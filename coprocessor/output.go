package coprocessor

import (
	"context"
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/chunk"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/scheduler"
)

// output takes the rows of a run: into the response, or to a sink.
type output struct {
	response *tipb.SelectResponse
	fields   []*tipb.FieldType            // of all columns
	offsets  []uint32                     // of those to output
	sink     *batchSink                   // nil: into the response
	scanned  func() *coprocessor.KeyRange // what the rows so far are the answer to; nil: not known before the end
	root     executor.Operator            // whose batches are added
	slot     *scheduler.Slot
	small    *coalescer // nil: each batch goes out by itself
	// buffered is the result of scanned after the last batch that went into small. The scan may be further at the flush.
	buffered *coprocessor.KeyRange
	bytes    int // encoded so far
	max      int
	run      *dagRun
}

// newOutput chooses the encoding: TypeDefault where TypeChunk is not asked for or not possible.
func (r *dagRun) newOutput() *output {
	o := r.newChannel(r.op.Fields(), r.offsets)
	o.sink, o.slot, o.root = r.sink, r.slot, r.op
	if r.tracks() {
		o.scanned = r.scanned
	}
	if r.merges() {
		o.small = newCoalescer(o.projectFields(), r.env.Expr)
	}
	if o.sink != nil && o.sink.begin != nil {
		o.sink.begin(o.projectFields())
	}
	for range r.dag.IntermediateOutputChannels {
		o.response.IntermediateOutputs = append(o.response.IntermediateOutputs, &tipb.IntermediateOutput{EncodeType: o.response.EncodeType})
	}
	return o
}

// newChannel is an output without a sink.
func (r *dagRun) newChannel(fields []*tipb.FieldType, offsets []uint32) *output {
	o := &output{fields: fields, offsets: offsets, max: r.e.opts.ResponseMax, run: r}
	o.response = &tipb.SelectResponse{EncodeType: r.dag.EncodeType}
	if r.dag.EncodeType != tipb.EncodeType_TypeChunk || !chunk.Supports(o.projectFields()) {
		o.response.EncodeType = tipb.EncodeType_TypeDefault
	}
	return o
}

// add takes one batch. After the last one flush is to be called.
func (o *output) add(ctx context.Context, b executor.Batch) error {
	if o.sink == nil {
		return o.encode(b)
	}
	return o.pass(ctx, o.project(b), executor.IsLasting(o.root))
}

// pass is add for the output columns of a batch for the sink. lasting means that they stay valid.
func (o *output) pass(ctx context.Context, b executor.Batch, lasting bool) error {
	var scanned *coprocessor.KeyRange
	if o.scanned != nil {
		scanned = o.scanned()
	}
	if o.small.add(b) {
		if o.buffered = scanned; !o.small.isFull() {
			return nil
		}
		return o.flush(ctx)
	}
	if err := o.flush(ctx); err != nil {
		return err
	}
	return o.hand(ctx, b, lasting, scanned)
}

// flush hands over the small batches that wait for others.
func (o *output) flush(ctx context.Context) error {
	if b := o.small.flush(); b.Rows > 0 {
		return o.hand(ctx, b, false, o.buffered)
	}
	return nil
}

// hand gives a batch to the sink, which may take its time: so it is called without the slot.
func (o *output) hand(ctx context.Context, b executor.Batch, lasting bool, scanned *coprocessor.KeyRange) error {
	if o.sink.owns && (!lasting || b.Sel != nil) {
		b = column.Compact(b)
	}
	o.slot.Release()
	if err := o.sink.take(b, scanned); err != nil {
		return sinkError{err}
	}
	return o.slot.Acquire(ctx)
}

// responseCopies is how many copies of a response's rows exist while it is sent: the chunks, the tipb.SelectResponse and the gRPC
// message.
const responseCopies = 3

const pagingAdvice = "use paging (paging_size), or stream it with CoprocessorStream or Arrow Flight"

// encode appends a batch to the response and charges it to the request's memory.
func (o *output) encode(b executor.Batch) error {
	var data []byte
	var err error
	if o.response.EncodeType == tipb.EncodeType_TypeChunk {
		data, err = chunk.AppendChunk(nil, b, o.offsets, o.fields)
	} else {
		data, err = chunk.AppendDefault(nil, b, o.offsets, o.fields)
	}
	if err != nil {
		return fmt.Errorf("encode rows: %w", err)
	}
	if o.bytes += len(data); o.bytes > o.max {
		return fmt.Errorf("the response exceeds %d bytes: %s", o.max, pagingAdvice)
	}
	charge := responseCopies * int64(len(data))
	if o.run.env.Memory.Grow(charge) != nil {
		return fmt.Errorf("the response exceeds the store's available memory at %d bytes: %s", o.bytes, pagingAdvice)
	}
	o.run.responseMemory += charge
	o.response.Chunks = append(o.response.Chunks, tipb.Chunk{RowsData: data})
	return nil
}

// projectFields picks the types of the output columns.
func (o *output) projectFields() []*tipb.FieldType {
	fields := make([]*tipb.FieldType, len(o.offsets))
	for i, at := range o.offsets {
		fields[i] = o.fields[at]
	}
	return fields
}

// project picks the output columns.
func (o *output) project(b executor.Batch) executor.Batch {
	cols := make([]arrow.Array, len(o.offsets))
	for i, at := range o.offsets {
		cols[i] = b.Cols[at]
	}
	return executor.Batch{Cols: cols, Sel: b.Sel, Rows: b.Rows}
}
