package executor

import (
	"context"
	"io"
	"sync"
)

// partitionedOutput finalizes the tables of a partitionedAgg in parallel, because finalizing millions of groups takes as long as
// grouping them. The reader receives batches round-robin by partition, so their order does not depend on the number of workers.
//
// Worker i owns the tables i, i+len(queues), ... and runs up to outputAhead batches ahead. It produces batches in the order in
// which next reads them. The operator's goroutine owns part and from, and calls stop exactly once.
type partitionedOutput struct {
	tables []*groupTable
	queues []chan batchResult // one per worker
	quit   chan struct{}
	done   sync.WaitGroup

	batchRows int

	part, from int // partition and first group of the next batch
}

type batchResult struct {
	Batch
	err error
}

// outputAhead is the number of batches that a worker may buffer.
const outputAhead = 2

func newPartitionedOutput(tables []*groupTable, workers int) *partitionedOutput {
	o := &partitionedOutput{tables: tables, quit: make(chan struct{}), batchRows: batchRows(tables[0].plan.env.Expr)}
	for range min(workers, len(tables)) {
		o.queues = append(o.queues, make(chan batchResult, outputAhead))
	}
	for i, queue := range o.queues { // start the workers only now: len(o.queues) assigns the partitions
		o.done.Go(func() { o.produce(queue, i) })
	}
	return o
}

// produce sends the batches of the partitions that belong to worker number first.
func (o *partitionedOutput) produce(queue chan<- batchResult, first int) {
	for from := 0; ; from += o.batchRows {
		more := false
		for part := first; part < len(o.tables); part += len(o.queues) {
			t := o.tables[part]
			if from >= t.count {
				continue
			}
			more = true
			var b batchResult
			b.err = Guarded(func() (err error) {
				b.Batch, err = t.output(from, min(from+o.batchRows, t.count), false)
				return err
			})
			select {
			case queue <- b:
			case <-o.quit:
				return
			}
		}
		if !more {
			return
		}
	}
}

// next returns the next batch, or io.EOF at the end or if o is nil.
func (o *partitionedOutput) next(ctx context.Context) (Batch, error) {
	if o == nil {
		return Batch{}, io.EOF
	}
	for left := len(o.tables); left > 0; left-- {
		part, from := o.part, o.from
		if o.part++; o.part == len(o.tables) {
			o.part, o.from = 0, from+o.batchRows
		}
		if from >= o.tables[part].count {
			continue
		}
		select {
		case b := <-o.queues[part%len(o.queues)]:
			return b.Batch, b.err
		case <-ctx.Done():
			return Batch{}, context.Cause(ctx)
		}
	}
	return Batch{}, io.EOF
}

// stop ends the workers and waits for them.
func (o *partitionedOutput) stop() {
	if o != nil {
		close(o.quit)
		o.done.Wait()
	}
}
