package replicas

import (
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/mvcc"
)

func TestMergeRules(t *testing.T) {
	const rows = 6400
	store, err := columnar.Open(columnar.Options{FS: vfs.NewMem(), Dir: "columns", BlockRows: rows / 64})
	require.NoError(t, err)
	defer func() { require.NoError(t, store.Close()) }()
	type merge struct {
		rank  jobRank
		share int
	}
	urgent, optional := &merge{rankUrgentMerge, shareFull}, &merge{rankOptionalMerge, shareSpare}
	detach := &merge{rankDetach, shareFull}
	type segment = columnar.SegmentInfo
	for name, c := range map[string]struct {
		g                                 segment
		indexed                           bool
		scanned, pressure, idle, noBudget bool
		quiet, sinceScan                  time.Duration
		want                              *merge
	}{
		"unchanged":               {scanned: true, idle: true, pressure: true, quiet: time.Hour},
		"urgent":                  {g: segment{DeltaRows: 1}, scanned: true, pressure: true, noBudget: true, want: urgent},
		"urgent, not scanned":     {g: segment{DeltaRows: rows}, pressure: true, want: detach},
		"urgent, idle":            {g: segment{DeltaRows: rows/2 - 1}, pressure: true, idle: true, want: detach},
		"urgent, idle, size":      {g: segment{DeltaRows: rows / 2}, pressure: true, idle: true, want: urgent},
		"idle, not scanned":       {g: segment{DeltaRows: rows/2 - 1}, idle: true, quiet: time.Hour},
		"urgent, only locks":      {g: segment{DeltaLocks: 900, DeltaValues: 900}, scanned: true, pressure: true},
		"size":                    {g: segment{DeltaRows: 800}, scanned: true, noBudget: true, want: &merge{rankMerge, shareScanned}},
		"size, rolled back":       {g: segment{DeltaValues: 800}, scanned: true, want: &merge{rankMerge, shareScanned}},
		"below size":              {g: segment{DeltaRows: 799}, scanned: true, noBudget: true},
		"size, not scanned":       {g: segment{DeltaRows: rows / 2}, want: &merge{rankMerge, shareScanned}},
		"below size, not scanned": {g: segment{DeltaRows: rows/2 - 1}},
		"costly":                  {g: segment{Changes: rows/16 + 1}, want: detach},
		"below costly":            {g: segment{Changes: rows / 16}},
		"costly, scanned":         {g: segment{Changes: rows}, scanned: true},
		"costly, scanned once":    {g: segment{Changes: rows, DeltaRows: 800}, scanned: true, sinceScan: time.Minute, want: detach},
		"idle, scanned once": {
			g: segment{DeltaRows: 1}, scanned: true, sinceScan: time.Minute, idle: true, quiet: quietTime, want: optional,
		},
		"costly, idle":           {g: segment{Changes: rows}, idle: true},
		"costly, indexed":        {g: segment{Changes: rows}, indexed: true},
		"costlier to attach":     {g: segment{Changes: 2 * rows, CaughtUp: rows}},
		"tiny segment":           {g: segment{Rows: 10, DeltaRows: 10}, scanned: true},
		"trickle":                {g: segment{DeltaRows: rows / 32}, scanned: true, want: optional},
		"below trickle":          {g: segment{DeltaRows: rows/64 - 1}, scanned: true},
		"idle":                   {g: segment{DeltaRows: 1}, scanned: true, idle: true, quiet: quietTime, want: optional},
		"idle, changed recently": {g: segment{DeltaRows: 1}, scanned: true, idle: true, quiet: quietTime - 1},
		"idle, no budget":        {g: segment{DeltaRows: 1}, scanned: true, idle: true, quiet: quietTime, noBudget: true},
		"idle, locked":           {g: segment{DeltaRows: 1, DeltaLocks: 1}, scanned: true, idle: true, quiet: quietTime},
		"quiet, but busy":        {g: segment{DeltaRows: 1}, scanned: true, quiet: quietTime},
		"idle, indexed":          {g: segment{DeltaRows: 1}, indexed: true, idle: true, quiet: quietTime, want: optional},
		"urgent, idle, indexed":  {g: segment{DeltaRows: 1}, indexed: true, pressure: true, idle: true, want: urgent},
		"urgent, indexed":        {g: segment{DeltaRows: 1}, indexed: true, pressure: true, want: urgent},
		"idle, clipped":          {g: segment{Clipped: true}, idle: true, want: optional},
		"idle, unused column":    {g: segment{Columns: []columnar.ColumnKey{"dropped"}}, idle: true, want: optional},
	} {
		now, s := time.Unix(1e9, 0), new(spaceState)
		if c.scanned {
			s.recordScan(now.Add(-c.sinceScan))
		}
		if c.indexed {
			s.indexes = make([]columnar.VectorIndex, 1)
		}
		if c.g.Rows == 0 {
			c.g.Rows = rows
		}
		p := mergePolicy{
			m:   &Manager{store: store, activity: map[string]segmentActivity{"": {since: now.Add(-c.quiet)}}},
			now: now, urgent: c.pressure, idle: c.idle, optional: !c.noBudget, activity: map[string]segmentActivity{},
		}
		var got *merge
		if rank, share, due := p.classify(&c.g, s); due {
			got = &merge{rank, share}
		}
		require.Equal(t, c.want, got, name)
	}
}

func TestSegmentsOfTwoPartsAreNotJoined(t *testing.T) {
	region := new(metapb.Region)
	oneRegion := Options{Regions: func(_, _ []byte) []Region { return []Region{{Region: region}} }}
	p := mergePolicy{m: &Manager{store: new(columnar.Store), opts: oneRegion}, optional: true}
	segment := func(start, end []byte) *columnar.SegmentInfo {
		return &columnar.SegmentInfo{Start: start, End: end, Attached: true}
	}
	space := KeySpace{table: 1, index: 1}
	first, second := space.bounds(), KeySpace{table: 1, index: 2}.bounds()
	middle := append(space.bounds().Start, 1)
	require.Equal(t, first.End, second.Start)
	require.True(t, p.joins(space, segment(first.Start, middle), segment(middle, first.End)))
	require.False(t, p.joins(space, segment(first.Start, first.End), segment(second.Start, second.End)))
	region.EndKey = mvcc.EncodeKey(middle) // the replica after it is being removed
	require.False(t, p.joins(space, segment(first.Start, middle), segment(middle, first.End)))
}

// A segment that was to be detached for lack of memory stays attached if earlier jobs have freed enough.
func TestDetachingEndsWithThePressure(t *testing.T) {
	store, err := columnar.Open(columnar.Options{FS: vfs.NewMem(), Dir: "columns"})
	require.NoError(t, err)
	defer func() { require.NoError(t, store.Close()) }()
	space := KeySpace{table: 1}
	oneRegion := Options{Regions: func(_, _ []byte) []Region { return []Region{{Region: new(metapb.Region)}} }}
	for _, urgent := range []bool{false, true} {
		m := &Manager{store: store, opts: oneRegion, host: Host{Now: time.Now}, spaces: map[KeySpace]*spaceState{space: {}}}
		p := mergePolicy{m: m, urgent: urgent, idle: true}
		jobs := p.appendDetach(nil, &columnar.SegmentInfo{Start: space.bounds().Start, End: space.bounds().End}, space)
		require.NoError(t, jobs[0].work(t.Context()))
		require.Equal(t, !urgent, m.spaces[space].isSuspended(time.Now()))
	}
}
