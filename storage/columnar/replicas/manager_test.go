package replicas

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/codec/tablekey"
)

func wideScan(columns int) *tipb.TableScan {
	scan := new(tipb.TableScan)
	for id := range columns {
		scan.Columns = append(scan.Columns, &tipb.ColumnInfo{ColumnId: int64(1 + id), Tp: column.TypeLong})
	}
	return scan
}

// A key space with too many columns keeps those of the last scan, and a load with too many builds none.
func TestColumnsAreBounded(t *testing.T) {
	m, space := &Manager{host: Host{Now: time.Now}, spaces: map[KeySpace]*spaceState{}}, KeySpace{table: 1}
	keys, ok := ColumnKeys(&tipb.Executor{TblScan: wideScan(columnsMax + 1)})
	require.True(t, ok)
	m.addColumns(space, keys[:1], false)
	require.Equal(t, keys[:columnsMax], m.addColumns(space, keys[1:columnsMax], false).columns)
	require.Equal(t, keys[columnsMax:], m.addColumns(space, keys[columnsMax:], false).columns)

	m.opts.Regions = func(_, _ []byte) []Region { return []Region{{Region: new(metapb.Region)}} }
	in := Ingestion{Pairs: new(kvbatch.Pairs), Start: space.bounds().Start, End: space.bounds().End, Scan: wideScan(columnsMax)}
	in.Pairs.Append(tablekey.AppendRecordKey(nil, space.table, tablekey.IntHandle(1)), nil)
	require.NotNil(t, m.ingestionTask(in))
	in.Scan = wideScan(columnsMax + 1)
	require.Nil(t, m.ingestionTask(in))
}

func TestKeySpacesAreBounded(t *testing.T) {
	m := &Manager{host: Host{Now: time.Now}, spaces: map[KeySpace]*spaceState{}}
	for table := range int64(spacesMax + 1) {
		require.NotNil(t, m.addColumns(KeySpace{table: table}, nil, false))
	}
	require.Len(t, m.spaces, spacesMax)
}

func TestBusyStoreExpectsScansThatRecur(t *testing.T) {
	for name, c := range map[string]struct {
		gaps []time.Duration // between scans
		want time.Duration   // after the last one
	}{
		"one scan":         {nil, expectationMin},
		"a burst":          {[]time.Duration{time.Second, time.Second}, expectationMin},
		"a dashboard":      {[]time.Duration{time.Minute, time.Minute}, 8 * time.Minute},
		"rare scans":       {[]time.Duration{50 * time.Minute}, ScannedFor},
		"a nightly report": {[]time.Duration{time.Minute, 24 * time.Hour}, expectationMin},
	} {
		now, s := time.Unix(1e9, 0), new(spaceState)
		s.recordScan(now)
		for _, gap := range c.gaps {
			now = now.Add(gap)
			s.recordScan(now)
		}
		require.True(t, s.isScanned(now.Add(c.want-1), false), name)
		require.False(t, s.isScanned(now.Add(c.want), false), name)
		require.True(t, s.isScanned(now.Add(ScannedFor-1), true), name)
		require.False(t, s.isScanned(now.Add(ScannedFor), true), name)
	}
}

func TestBusyFollowerExpectsScansWhileTheyAreReported(t *testing.T) {
	now := time.Unix(1e9, 0)
	s := &spaceState{scannedElsewhere: now}
	require.True(t, s.isScanned(now.Add(announceAgain+announceTimeout), false))
	require.False(t, s.isScanned(now.Add(reportValidFor), false))
	require.True(t, s.isScanned(now.Add(reportValidFor), true))
}
