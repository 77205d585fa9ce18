package cost

import "math"

// ExchangePays compares ways to join two tables: the stores send each other the rows of both sides and join them in parts; each of them gets all of the build
// side; or the gateway gets both sides. For the last two see BroadcastPays.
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

// ExchangeGroupsPays compares ways to group rows: the stores send each other the rows of their groups; they group what they have, and the gateway merges that; or
// the gateway groups all rows.
func ExchangeGroupsPays(rows, groups float64, stores int) bool {
	n := float64(stores)
	exchanged := (SendCost+BuildCost)*rows/n + SendCost*groups
	parts := n * groups * (1 - math.Exp(-rows/n/math.Max(groups, 1)))
	merged := BuildCost*rows/n + (SendCost+BuildCost)*parts
	return exchanged < merged && exchanged < (SendCost+BuildCost)*rows
}
