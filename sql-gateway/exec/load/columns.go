package load

import (
	"bytes"
	"context"
	"sync"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/storage/kvclient"
)

const (
	// segmentRows is the number of rows in a full columnar segment.
	segmentRows = 256 << 10
	// progressRows is how often the ingestion is asked for its progress.
	progressRows = 4 << 10
	// queuedSegmentsMax bounds the ranges that wait for their builds. Further ones are built after the load.
	queuedSegmentsMax = 4 << 10
)

// columnPipeline has the columnar replica of a stage built behind its ingestion, one segment at a time, while the rows are still in
// the page cache. The load never waits for it.
type columnPipeline struct {
	rows     int
	bounds   [][]byte // the first keys of the segments that are not queued yet
	queue    chan kvclient.KeyRange
	cancel   context.CancelFunc
	building sync.WaitGroup
}

// startColumnPipeline calls build for the completed ranges of a table, until stop is called.
func startColumnPipeline(ctx context.Context, tableID int64, build func(context.Context, kvclient.KeyRange)) *columnPipeline {
	p := &columnPipeline{bounds: [][]byte{tablekey.RecordRange(tableID).Start}, queue: make(chan kvclient.KeyRange, queuedSegmentsMax)}
	ctx, p.cancel = context.WithCancel(ctx)
	p.building.Go(func() {
		for ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case rows := <-p.queue:
				build(ctx, rows)
			}
		}
	})
	return p
}

// add notes a record of the ingestion whose progress written reports. Keys ascend.
func (p *columnPipeline) add(key []byte, written interface{ Written() []byte }) {
	if p.rows > 0 && p.rows%segmentRows == 0 {
		p.bounds = append(p.bounds, bytes.Clone(key))
	}
	if p.rows++; p.rows%progressRows != 0 {
		return
	}
	for ; len(p.bounds) > 1 && bytes.Compare(p.bounds[1], written.Written()) <= 0; p.bounds = p.bounds[1:] {
		select {
		case p.queue <- kvclient.KeyRange{Start: p.bounds[0], End: p.bounds[1]}:
		default:
		}
	}
}

// stop cancels the build in progress, and waits for its end. It may be called again.
func (p *columnPipeline) stop() {
	p.cancel()
	p.building.Wait()
}
