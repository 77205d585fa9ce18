package hotspot_test

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/hotspot"
)

// clients simulates requests to regions at given rates per second.
type clients struct {
	*hotspot.Recorder
	rng       *rand.Rand
	rows      func(second int) (first, last int) // the key range of the next sampled request
	local     map[uint64]hotspot.Load
	saturated []uint64
}

func newClients(rows func(second int) (first, last int)) *clients {
	c := &clients{Recorder: hotspot.New(hotspot.Options{CostMax: 1000}), rng: rand.New(rand.NewPCG(1, 2))}
	if c.rows = rows; rows == nil {
		c.rows = func(int) (int, int) { n := c.rng.IntN(1000); return n, n }
	}
	return c
}

func row(n int) []byte { return fmt.Appendf(nil, "%06d", n) }

// run applies the per-region rates for up to the given number of seconds, and returns the first splits.
func (c *clients) run(seconds int, rates map[uint64]int) []hotspot.Split {
	for second := range seconds {
		for id, rate := range rates {
			for range rate {
				if s := c.Record(hotspot.Access{Region: id, Keys: 1, Bytes: 100}); s != nil {
					first, last := c.rows(second)
					s.First, s.Last = row(first), row(last)
					s.Keep()
				}
			}
		}
		if splits := c.Splits(1, c.local, c.saturated); len(splits) > 0 {
			return splits
		}
	}
	return nil
}

// A region that saturates its apply loop is split although it has few requests, all of them local, and a small part of the load.
func TestSplitOfSaturatedRegion(t *testing.T) {
	c, rates := newClients(nil), map[uint64]int{1: 100, 2: 900}
	c.local = map[uint64]hotspot.Load{1: {Read: hotspot.Flow{Queries: 100}}}
	for range 5 { // short bursts
		c.saturated = []uint64{1}
		require.Empty(t, c.run(5, rates))
		c.saturated = nil
		require.Empty(t, c.run(1, rates))
	}
	c.saturated = []uint64{1}
	splits := c.run(20, rates)
	require.Len(t, splits, 1)
	require.EqualValues(t, 1, splits[0].Region)
	require.True(t, splits[0].Saturated)

	c.SetOptions(hotspot.Options{NoSplits: true})
	require.Empty(t, c.run(20, rates))
}

// A region under sustained load is split at the median of its requests, not in the middle of its key range.
func TestSplitDividesLoad(t *testing.T) {
	var c *clients
	c = newClients(func(int) (int, int) {
		n := 900 + c.rng.IntN(100) // the last 100 of 1000 rows
		return n, n
	})
	splits := c.run(20, map[uint64]int{1: 2000, 2: 100})
	require.Len(t, splits, 1)
	require.EqualValues(t, 1, splits[0].Region)
	at, err := strconv.Atoi(string(splits[0].Key))
	require.NoError(t, err)
	require.InDelta(t, 950, at, 25)
}

func TestNoSplit(t *testing.T) {
	for name, c := range map[string]struct {
		rows  func(second int) (first, last int)
		rates map[uint64]int
	}{
		"one row":                  {func(int) (int, int) { return 7, 7 }, map[uint64]int{1: 2000}},
		"rows added at the end":    {func(second int) (int, int) { return 100 * second, 100 * second }, map[uint64]int{1: 2000}},
		"all rows at a time":       {func(int) (int, int) { return 0, 1000 }, map[uint64]int{1: 2000}},
		"little load":              {nil, map[uint64]int{1: 900}},
		"a small part of the load": {nil, map[uint64]int{1: 1100, 2: 1100, 3: 1100, 4: 1100, 5: 1100}},
	} {
		t.Run(name, func(t *testing.T) { require.Empty(t, newClients(c.rows).run(40, c.rates)) })
	}
}

// Short load peaks do not cause a split.
func TestNoSplitForPeaks(t *testing.T) {
	c := newClients(nil)
	for range 5 {
		require.Empty(t, c.run(8, map[uint64]int{1: 2000}))
		require.Empty(t, c.run(2, map[uint64]int{1: 10}))
	}
}

// A report holds the traffic since the previous report, for hot regions that this store leads.
func TestReport(t *testing.T) {
	c := newClients(nil)
	leads := func(id uint64) bool { return id != 2 }
	c.run(10, map[uint64]int{1: 100, 2: 100, 3: 1, 4: 200})
	c.Record(hotspot.Access{Region: 1, IsWrite: true, Keys: 3, Bytes: 1000})
	require.Equal(t, []*pdpb.PeerStat{
		{RegionId: 4, ReadKeys: 2000, ReadBytes: 200_000, QueryStats: &pdpb.QueryStats{Get: 2000}},
		{
			RegionId: 1, ReadKeys: 1000, ReadBytes: 100_000, WrittenKeys: 3, WrittenBytes: 1000,
			QueryStats: &pdpb.QueryStats{Get: 1000, Put: 1},
		},
	}, c.Report(10, leads))
	require.Empty(t, c.Report(10, leads))
}

// A split that would make most transactions commit in two phases needs ten times the load.
func TestSplitAcrossCommits(t *testing.T) {
	for _, c := range []struct {
		rate, span int
		splits     bool
	}{{2000, 0, true}, {2000, 900, false}, {20_000, 900, true}} {
		clients, requests := newClients(nil), 0
		var splits []hotspot.Split
		for second := 0; second < 20 && len(splits) == 0; second++ {
			for range c.rate {
				if s := clients.Record(hotspot.Access{Region: 1, Keys: 1, Bytes: 100}); s != nil {
					first := clients.rng.IntN(1000)
					s.First, s.Last = row(first), row(first)
					if requests++; requests%4 == 0 {
						first %= 1000 - c.span
						s.First, s.Last, s.OnePhase = row(first), row(first+c.span), true
					}
					s.Keep()
				}
			}
			splits = clients.Splits(1, nil, nil)
		}
		require.Equal(t, c.splits, len(splits) > 0, "%+v", c)
	}
}

func TestRegionOfLocalSessionsIsNotSplit(t *testing.T) {
	for local, splits := range map[float64]int{1900: 0, 1000: 1} {
		c := newClients(nil)
		c.local = map[uint64]hotspot.Load{1: {Read: hotspot.Flow{Queries: local}}}
		require.Len(t, c.run(30, map[uint64]int{1: 2000}), splits)
	}
}
