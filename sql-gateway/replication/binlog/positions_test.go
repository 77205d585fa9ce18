package binlog

import (
	"context"
	"encoding/binary"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/replication/changes/changestest"
)

// otherSizer sizes other rows than those that readers get, and adds excess bytes.
type otherSizer struct {
	*Writer
	rows   []changes.Row
	excess uint64
}

func (s *otherSizer) Size(ctx context.Context, t *changes.Transaction) (uint64, error) {
	own := *t
	own.Rows = changestest.Rows(s.rows...)
	size, err := s.Writer.Size(ctx, &own)
	return size + s.excess, err
}

// Each event begins where the previous one ends, and a dump that resumes after any transaction has the same events. That holds
// whichever copies of a definition the log's writer and reader have, and if an earlier release has recorded too much space.
func TestPositionsAreContiguous(t *testing.T) {
	var tables [2][2]*schema.Table // two copies of each
	for i, name := range []string{"a", "b"} {
		for k := range tables[i] {
			tables[i][k] = buildTable(t, "CREATE TABLE log."+name+" (id INT PRIMARY KEY, v LONGBLOB)")
			tables[i][k].ID = int64(i + 1)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		sizer := &otherSizer{Writer: &Writer{Source: testSource}}
		log := changestest.New(testSource.UUID, sizer)
		var txns []*changes.Transaction
		var excess []uint64
		for range rapid.IntRange(1, 4).Draw(t, "transactions") {
			var rows []changes.Row
			sizer.rows, sizer.excess = nil, rapid.SampledFrom([]uint64{0, 0, 1, 69}).Draw(t, "excess")
			for id := range rapid.IntRange(1, 8).Draw(t, "rows") {
				size := rapid.SampledFrom([]int{0, 100, 5000, rowsEventSize, bufferedMax / 3}).Draw(t, "size")
				image := []datum.Datum{datum.NewInt64(int64(id)), datum.NewString(strings.Repeat("x", size))}
				row := rapid.SampledFrom([]changes.Row{{After: image}, {Before: image}, {Before: image, After: image}}).Draw(t, "kind")
				copies := tables[rapid.IntRange(0, 1).Draw(t, "table")]
				for _, to := range []*[]changes.Row{&rows, &sizer.rows} {
					row.Table = copies[rapid.IntRange(0, 1).Draw(t, "copy")]
					*to = append(*to, row)
				}
			}
			txn, err := log.Append(changes.Transaction{CommitTS: 1, Rows: changestest.Rows(rows...)})
			require.NoError(t, err)
			txns, excess = append(txns, txn), append(excess, sizer.excess)
		}
		dump := func(req Request) [][]byte { // from the first transaction on
			var sink recordingSink
			req.NonBlocking = true
			require.NoError(t, Serve(t.Context(), log, testSource, &req, &sink))
			return sink.events[slices.IndexFunc(sink.events, func(b []byte) bool { return b[4] == eventGTID }):]
		}
		// The commit order in GTID events depends on where a dump begins.
		sameEvent := func(a, b []byte) bool {
			return string(a) == string(b) || a[4] == eventGTID && string(a[:headerSize+26]) == string(b[:headerSize+26])
		}
		all := dump(Request{Offset: magicSize})
		at, n := uint64(fileHeaderSize), 0
		for i, b := range all {
			switch b[4] {
			case eventGTID:
				require.Equal(t, txns[n].Start.Offset, at)
				require.True(t, slices.EqualFunc(all[i:], dump(Request{File: FileName(1), Offset: at}), sameEvent))
			case eventXID:
				if excess[n] == 0 {
					require.Len(t, b, headerSize+8+checksumSize, "the size was computed from other events")
				}
				n++
			}
			at += uint64(len(b))
			require.EqualValues(t, at, binary.LittleEndian.Uint32(b[13:]))
		}
		require.Len(t, txns, n)
	})
}
