package cost

import (
	"math"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// This file is the cost model. Planning asks it for the costs of ways to read a table and of joins; physical.Cost adds up those of a plan, as
// EXPLAIN shows them.
//
// Costs are counted in rows that a scan reads from rows and hands on within a store, some 0.4 µs. Sizes of rows do not matter, nor does
// where a client is.
const (
	LookupCost = 12  // finding one key
	BuildCost  = 2   // a row in a hash table
	ProbeCost  = 0.5 // a row that looks for partners there
	SendCost   = 0.5 // a row on its way between a store and the gateway
	BranchCost = 30  // to send and compile one branch of an OR
	RunCost    = 500 // to run a subquery for one outer row, beside what it reads
	// GroupSeekCost is what a loose index scan spends on one group: a few steps and a seek in each direction.
	GroupSeekCost = 40.0
	// RequestCost is one more request to a store.
	RequestCost = 250.0
	// BatchedRowCost is a row in a join, an aggregation or a top-N that reads full batches.
	BatchedRowCost = 0.05
	// entryCost is an index entry that has all that is wanted.
	entryCost = 1.1
	// MaxCoveringShare bounds the cost of a covering index range, as a fraction of that of scanning all rows. The range never has
	// more keys than the table, and may have far fewer than stale statistics say.
	MaxCoveringShare = 0.99
	// columnCost is a row that comes from a copy by columns, and is filtered there.
	columnCost = 0.02
	// costStores is the number of stores that a large table is taken to be on: they work at the same time, and each wants the
	// build side of a join.
	costStores = 3
)

const (
	// columnRows is how many rows a scan reads at least for stores to keep a copy by columns.
	columnRows = 16 << 10
	// lockWaitCost is the wait for a commit in flight, which a scan of a table that is being changed may meet anywhere in it.
	lockWaitCost = 5000
)

// ScanRows is the cost of reading so many rows of a table along its record keys. Large scans read a columnar replica, however much
// of the table has changed.
func (est *Estimator) ScanRows(t *schema.Table, rows float64) float64 {
	if rows < columnRows || est.valuesOf(t) == nil {
		return rows
	}
	return rows*columnCost + math.Min(float64(est.statsOf(t).Changed), lockWaitCost)
}

// IndexCost is the cost of reading so many entries of an index, and the rows behind them unless it covers what is wanted.
func IndexCost(entries float64, covers bool) float64 {
	if covers {
		return entries * entryCost
	}
	return entries*LookupCost + 1
}

// LookupsCost is the cost of finding keys one after another, each with so many rows. factor is what one costs more that leads to a second
// read.
func LookupsCost(keys, rows, factor float64) float64 { return keys * (LookupCost + rows) * factor }

const (
	// cacheMissCost is the average extra cost of a lookup, if one in three decompresses a block of rows.
	cacheMissCost = 80
	// uncachedRowCost is each further row of a key, whose blocks may have to be decompressed too.
	uncachedRowCost = 3
	// cachedLookups is the number of keys that a transaction looks up in a join. Its rows are usually cached.
	cachedLookups = 256
	// narrowColumns is the number of columns for which columnCost holds.
	narrowColumns = 6
)

// ColdLookupsMax returns the number of lookups that cost as much as a scan with a runtime filter, given that some miss the block
// cache. scan is the cost of reading so many rows, and each key has a share of them. There is no limit for a scan of the row store,
// which misses the cache too.
func ColdLookupsMax(scan, rows, share float64, columns int) float64 {
	if scan >= rows {
		return math.Inf(1)
	}
	filtered := 2 * scan * max(float64(columns)/narrowColumns, 1)
	return max(filtered/(LookupCost+cacheMissCost+max(rows*share-1, 0)*uncachedRowCost), cachedLookups)
}

const (
	// productCost is what each row costs more that comes of a join without conditions: such rows only exist to be found by the keys of several tables at
	// once. That takes longer than to find a row of each, unless there are so few that the processor has them at hand.
	productCost   = 8
	productCached = 16 << 10
)

// ProductCost is what so many rows of a join without conditions cost more than others.
func ProductCost(rows float64) float64 { return productCost * rows * math.Max(rows/productCached, 1) }

// HashJoinCost is what a join of hashes costs beside its sides, as join orders are compared.
func HashJoinCost(probe, build, joined float64) float64 { return probe + BuildCost*build + joined }

// LookupJoinCost is what a join costs beside its outer side that reads the other one by the keys of its rows.
func LookupJoinCost(outer, joined, factor float64) float64 {
	return LookupsCost(outer, 0, factor) + BuildCost*outer + 2*joined
}

// BroadcastPays compares a join of hashes on the stores with the same join in the gateway. There, all rows of the probe side
// come over the network. On the stores the probe side stays, and is shared among them; the build side goes to each, and what comes is
// the joined rows, of which there may be more, unless they are grouped or cut off there (reduced).
func BroadcastPays(probe, build, joined float64, reduced bool) bool {
	atRoot := (SendCost + ProbeCost) * probe
	onStores := ProbeCost*probe/costStores + costStores*SendCost*build
	if !reduced {
		onStores += SendCost * joined
	}
	return onStores < atRoot
}
