package binlog

import (
	"encoding/binary"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/replication/changes/changestest"
)

// followAsMariaDB tracks the position as a MariaDB replica does. It returns the types of the transactions' events, and for each
// event the request with which the replica would reconnect after it, together with the number of those events so far.
func followAsMariaDB(t *testing.T, log changes.Log, req Request) (types []byte, resumes []Request, counts []int) {
	req.MariaDB, req.NonBlocking, req.Checksum = true, true, true
	var sink recordingSink
	require.NoError(t, Serve(t.Context(), log, testSource, &req, &sink))
	for i, b := range sink.events {
		end := uint64(binary.LittleEndian.Uint32(b[13:]))
		switch {
		case b[4] == eventRotate:
			file := string(b[headerSize+8 : len(b)-checksumSize])
			require.False(t, file != req.File && b[17]&flagArtificial != 0, "MariaDB would roll back")
			require.EqualValues(t, eventFormatDescription, sink.events[i+1][4], "MariaDB has forgotten the format")
			req.File, req.Offset = file, binary.LittleEndian.Uint64(b[headerSize:])
		case end > 0:
			req.Offset, types = max(req.Offset+uint64(len(b)), end), append(types, b[4])
		}
		resumes, counts = append(resumes, req), append(counts, len(types))
	}
	return types, resumes, counts
}

func TestMariaDBResumesAnywhereInLongJSONText(t *testing.T) {
	log := changestest.New(testSource.UUID, &Writer{Source: testSource})
	table := buildTable(t, "CREATE TABLE log.t (j JSON)")
	for n := range 12 { // each byte takes six as text
		doc := value.JSONFromString([]byte(strings.Repeat("\x01", n)))
		row := changes.Row{Table: table, After: []datum.Datum{datum.NewJSON(doc)}}
		_, err := log.Append(changes.Transaction{Rows: changestest.Rows(row)})
		require.NoError(t, err)
	}
	all, resumes, counts := followAsMariaDB(t, log, Request{File: FileName(1), Offset: fileHeaderSize})
	require.Len(t, all, 12*4)
	for i, req := range resumes {
		rest, _, _ := followAsMariaDB(t, log, req)
		require.Equal(t, string(all[counts[i]:]), string(rest), "from %s:%d", req.File, req.Offset)
	}
	state, err := log.State(t.Context())
	require.NoError(t, err)
	last := resumes[len(resumes)-1]
	require.Equal(t, []any{FileName(1), state.End.Offset}, []any{last.File, last.Offset})
}

func TestBinaryStringsInJSONAreNotText(t *testing.T) {
	b, err := appendJSON(nil, value.JSONFromOpaque(column.TypeVarString, []byte{0xff}))
	require.NoError(t, err)
	require.Equal(t, []byte{jsonOpaque, column.TypeVarchar, 1, 0xff}, b[4:])
}
