package schema

import (
	"runtime"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// loadSamples returns a snapshot with the sample tables 100 to 100+n-1, whose cache has room for ten.
func loadSamples(t *testing.T, n int64) *Snapshot {
	s := NewSnapshot()
	s.definitions.limit = 10 * len(recordOf(t, sampleTable(100)))
	s.PutDatabase(&Database{ID: 1, Name: "d"})
	for i := range n {
		_, err := s.AddRecord(recordOf(t, sampleTable(100+i)))
		require.NoError(t, err)
	}
	s.Publish()
	return s
}

// Definitions are decoded on first use. The cache keeps a hot table through a scan of all others, and lets go of the rest. A
// definition that a caller retains keeps its address.
func TestDefinitionsAreDecodedOnDemand(t *testing.T) {
	s := loadSamples(t, 50)
	require.Len(t, slices.Collect(s.Entries("d")), 50)
	require.Zero(t, s.DecodedTables())
	retained := s.ByID(101)
	for _, id := range s.TableIDs() {
		require.Equal(t, id, s.ByID(id).ID)
		require.Equal(t, "t100", s.ByID(100).Name)
		require.LessOrEqual(t, s.definitions.size, s.definitions.limit)
	}
	require.NotNil(t, s.EntryByID(100).stored.cached.Load())
	require.Nil(t, s.EntryByID(101).stored.cached.Load())
	runtime.GC()
	require.Same(t, retained, s.ByID(101))
	require.EqualValues(t, 50, s.DecodedTables())
	require.Equal(t, recordOf(t, sampleTable(120)), recordOf(t, s.ByID(120)))
	require.EqualValues(t, 51, s.DecodedTables())
}

// Concurrent lookups get the same definition while the cache evicts.
func TestConcurrentLookupsAgree(t *testing.T) {
	s := loadSamples(t, 30)
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			for i := range int64(200) {
				first := s.ByID(100 + i%30)
				s.ByID(100 + i*7%30)
				assert.Same(t, first, s.ByID(first.ID))
			}
		})
	}
	readers.Wait()
}

// A table that this gateway has written leaves memory like a loaded one, and a dropped one leaves the cache.
func TestWrittenTablesAreNotPinned(t *testing.T) {
	s, table := loadSamples(t, 0), sampleTable(100)
	s.PutTable(table)
	require.NoError(t, s.SetRecord(100, recordOf(t, table)))
	require.Nil(t, s.EntryByID(100).pinned)
	require.Same(t, table, s.ByID(100))
	s.DropTable(table)
	require.Zero(t, s.definitions.size)
}

// A record that cannot be decoded fails the load, not a later lookup.
func TestAddRecordRejectsMalformedRecords(t *testing.T) {
	for _, text := range []string{`null`, `{"id":5,"db_id":1,"columns":[7]}`, `{"id":"5","needs":["later"],"table":{"db_id":1}}`} {
		_, err := loadSamples(t, 0).AddRecord([]byte(text))
		require.Error(t, err, text)
	}
}

// No lookup in a restricted snapshot reveals a hidden table or database.
func TestRestrict(t *testing.T) {
	all, hidden := loadSamples(t, 1), sampleTable(101)
	hidden.Placement, hidden.Triggers = "p", []*Trigger{{Name: "r"}}
	all.PutTable(hidden)
	all.PutDatabase(&Database{ID: 2, Name: "e"})
	all.PutTable(&Table{ID: 102, DB: "e", Name: "t"})
	s := all.Restrict(func(db string) bool { return db == "d" }, func(e *Entry) bool { return e.ID != 101 })
	require.Equal(t, []int64{100}, s.TableIDs())
	require.Equal(t, []int64{100}, IDsOf(append(s.Tables("d"), s.Tables("e")...)))
	require.Len(t, s.Databases(), 1)
	require.Nil(t, s.DatabaseByID(2))
	require.Nil(t, s.ByID(101))
	require.Empty(t, s.TablesWith(HasPolicy))
	_, trigger := s.Trigger("d", "r")
	require.Nil(t, trigger)
	_, err := s.Table("e", "t")
	require.ErrorContains(t, err, "Unknown database")
	_, err = s.Table("d", "t101")
	require.ErrorContains(t, err, "doesn't exist")
	_, err = s.Table("d", "t101x")
	require.NotRegexp(t, `t101\b`, err.Error())
}
