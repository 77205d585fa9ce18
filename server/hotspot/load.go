package hotspot

import "github.com/pingcap/kvproto/pkg/pdpb"

// Flow is the read or write traffic of a region, either as totals or as rates per second.
type Flow struct{ Queries, Keys, Bytes float64 }

// Load is the read and write traffic of a region.
type Load struct{ Read, Write Flow }

// queryBytes is the number of bytes that cost as much as one query.
const queryBytes = 16 << 10

// Cost reduces a flow to one number for comparing loads: the queries, plus the bytes converted to an equivalent number of queries.
func (f Flow) Cost() float64 { return f.Queries + f.Bytes/queryBytes }

// Cost returns the combined cost of reads and writes.
func (l Load) Cost() float64 { return l.Read.Cost() + l.Write.Cost() }

// Total returns the sum of reads and writes.
func (l Load) Total() Flow { return l.Read.Add(l.Write, 1) }

// IsBulk reports whether the cost is mostly that of the bytes, as for scans and loads, and not that of the queries.
func (f Flow) IsBulk() bool { return f.Bytes > f.Queries*queryBytes }

// Add returns l + n*other.
func (l Load) Add(other Load, n float64) Load {
	return Load{l.Read.Add(other.Read, n), l.Write.Add(other.Write, n)}
}

// Add returns f + n*other.
func (f Flow) Add(other Flow, n float64) Flow {
	return Flow{f.Queries + n*other.Queries, f.Keys + n*other.Keys, f.Bytes + n*other.Bytes}
}

// Stat converts a region's load to the form in which stores report it. All reads are counted as Get and all writes as Put.
func (l Load) Stat(region uint64) *pdpb.PeerStat {
	return &pdpb.PeerStat{
		RegionId: region, ReadKeys: uint64(l.Read.Keys), ReadBytes: uint64(l.Read.Bytes),
		WrittenKeys: uint64(l.Write.Keys), WrittenBytes: uint64(l.Write.Bytes),
		QueryStats: &pdpb.QueryStats{Get: uint64(l.Read.Queries), Put: uint64(l.Write.Queries)},
	}
}

// Reported converts a store's report for a region, which covers the given number of seconds, to a load per second.
func Reported(s *pdpb.PeerStat, seconds float64) Load {
	q := s.GetQueryStats()
	return Load{}.Add(Load{
		Read: Flow{float64(q.GetGet() + q.GetScan() + q.GetCoprocessor()), float64(s.ReadKeys), float64(s.ReadBytes)},
		Write: Flow{
			float64(q.GetPut() + q.GetPrewrite() + q.GetDelete() + q.GetCommit()), float64(s.WrittenKeys), float64(s.WrittenBytes),
		},
	}, 1/seconds)
}
