package cost

import (
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// Cluster prices the work of a plan whose gateway and stores are separate processes. It decides between operators in the gateway,
// broadcasts and shuffles. Its unit is a nanosecond of CPU time, summed over all processes.
type Cluster struct{ Stores float64 }

const (
	// GatewayWeight is the factor on work in the gateway, which does not scale out. A plan may thus add work to the stores if it
	// relieves the gateway of at least as much.
	GatewayWeight = 2

	sendByte    = 0.7 // to encode and write a byte
	receiveByte = 0.8 // to read and decode it
	copyByte    = 0.7 // to decode a byte and copy it into a partition
	hashRow     = 6   // to choose the partition of a row
	buildRow    = 30
	probeRow    = 12
	// scanProbeRow is probeRow for a row without a match that comes from a scan, which drops it by its encoded key.
	scanProbeRow = 4
	groupRow     = 15 // to find the group of a row and update it
	newGroup     = 30
	sortRow      = 120
	sortByte     = 2 // to collect a byte and copy it into its place
	mergeRow     = 20
	windowRow    = 40
	// streamCost is the cost of one stream from a sender to a task, and of the task's share in starting up.
	streamCost = 200_000
)

// SpreadRows is the size of a scan from which its table is split, so that the placement driver spreads it over the stores.
const SpreadRows = 512 << 10

// Flow is an estimated number of rows, and the bytes that each has on the network.
type Flow struct{ Rows, Width float64 }

func (f Flow) bytes() float64 { return f.Rows * f.Width }

// Width estimates the bytes that a value of a type has on the network.
func Width(ft *tipb.FieldType) float64 {
	switch column.KindOf(ft) {
	case column.Decimal128:
		return 16
	case column.Decimal256:
		return 32
	case column.Bytes:
		return 4 + float64(min(max(ft.Flen/2, 8), 64))
	}
	return 8
}

// Gather is the cost of sending rows from the stores to the gateway.
func (c Cluster) Gather(f Flow) float64 { return f.bytes() * (sendByte + GatewayWeight*receiveByte) }

// Shuffle is the cost of partitioning rows among the stores. local means that they already are on the stores that they go to.
func (c Cluster) Shuffle(f Flow, local bool) float64 {
	if local {
		return f.bytes()*copyByte + c.Stores*streamCost
	}
	sent := f.bytes() * (c.Stores - 1) / c.Stores
	return f.Rows*hashRow + f.bytes()*copyByte + sent*(sendByte+receiveByte) + c.Stores*c.Stores*streamCost
}

// Broadcast is the cost of sending rows from the gateway to the stores, and of the hash tables that these build. byRange means that
// each row goes to one store instead of all.
func (c Cluster) Broadcast(f Flow, byRange bool) float64 {
	once := f.bytes()*(GatewayWeight*sendByte+receiveByte) + f.Rows*buildRow
	if byRange {
		return once + GatewayWeight*f.bytes()*copyByte
	}
	return c.Stores * once
}

// Join is the work of a hash join, wherever it runs.
func (c Cluster) Join(probe, build float64) float64 { return probe*probeRow + build*buildRow }

// ScanProbe is the work of probing a broadcast in the requests of a scan, for a join that returns joined rows.
func (c Cluster) ScanProbe(rows, joined float64) float64 {
	return rows*scanProbeRow + math.Min(rows, joined)*(probeRow-scanProbeRow)
}

// Aggregation is the work of a hash aggregation, wherever it runs.
func (c Cluster) Aggregation(rows, groups float64) float64 { return rows*groupRow + groups*newGroup }

// Sort is the work of sorting rows, wherever it runs.
func (c Cluster) Sort(f Flow) float64 { return f.Rows*sortRow + f.bytes()*sortByte }

// Merge is the work of merging the sorted results of tasks.
func (c Cluster) Merge(f Flow) float64 { return f.Rows*mergeRow + f.bytes()*copyByte }

// Window is the work of a window without its sort, wherever it runs.
func (c Cluster) Window(rows float64) float64 { return rows * windowRow }

// PartialGroups estimates the partial aggregates of rows that are divided randomly into so many parts.
func PartialGroups(rows, groups, parts float64) float64 {
	all := parts * math.Max(groups, 1)
	return all * -math.Expm1(-rows/all)
}
