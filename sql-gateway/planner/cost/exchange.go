package cost

import "math"

// ExchangePays reports whether a partitioned (shuffle) join in the stores costs less than both a broadcast join and a join in the
// gateway. probe, build and joined are row counts. reduced says that the stores aggregate or limit the joined rows before they send
// them. BroadcastPays compares the two alternatives with each other.
func ExchangePays(probe, build, joined float64, stores int, reduced bool) bool {
	n := float64(stores)
	exchanged := (SendCost*(probe+build) + ProbeCost*probe + BuildCost*build) / n
	broadcast := ProbeCost*probe/n + n*SendCost*build + BuildCost*build
	if !reduced {
		exchanged += SendCost * joined
		broadcast += SendCost * joined
	}
	return exchanged < broadcast && exchanged < (SendCost+ProbeCost)*probe+(SendCost+BuildCost)*build
}

// ExchangeGroupsPays reports whether a partitioned (shuffle) aggregation in the stores costs less than both alternatives: partial
// aggregation in the stores with a merge in the gateway, and aggregation of all rows in the gateway.
func ExchangeGroupsPays(rows, groups float64, stores int) bool {
	n := float64(stores)
	exchanged := (SendCost+BuildCost)*rows/n + SendCost*groups
	parts := n * groups * (1 - math.Exp(-rows/n/math.Max(groups, 1)))
	merged := BuildCost*rows/n + (SendCost+BuildCost)*parts
	return exchanged < merged && exchanged < (SendCost+BuildCost)*rows
}
