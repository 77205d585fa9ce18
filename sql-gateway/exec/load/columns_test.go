package load

import (
	"context"
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/storage/kvclient"
)

type writtenUpTo []byte

func (w writtenUpTo) Written() []byte { return w }

// A range is built only after all of its rows have been written.
func TestColumnPipelineFollowsIngestion(t *testing.T) {
	key := func(row int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(row)) }
	built := make(chan kvclient.KeyRange)
	p := startColumnPipeline(t.Context(), 7, func(ctx context.Context, rows kvclient.KeyRange) {
		built <- rows
		if string(rows.Start) == string(key(segmentRows)) {
			<-ctx.Done()
		}
	})
	defer p.stop()
	for row := range 4 * segmentRows {
		p.add(key(row), writtenUpTo(key(min(row, 3*segmentRows-2))))
	}
	require.Equal(t, kvclient.KeyRange{Start: tablekey.RecordRange(7).Start, End: key(segmentRows)}, <-built)
	require.Equal(t, kvclient.KeyRange{Start: key(segmentRows), End: key(2 * segmentRows)}, <-built)
	require.Empty(t, p.queue)
}
