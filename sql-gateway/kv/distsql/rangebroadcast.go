package distsql

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/storage/kvclient"
)

// KeyedBroadcast says that the rows of a broadcast can only match scanned rows whose first key column has the value of one of their
// columns. Each store then receives only the rows for the regions that it leads (rule range_broadcast).
//
//	Join[t.id = b.x](Scan(t), Broadcast(b))  =>  Join[t.id = b.x](Scan(t), Broadcast(the rows of b with x in the store's regions))
type KeyedBroadcast struct {
	Given  int // index in Request.Given
	Column int // a signed integer column of the broadcast
}

// broadcastParts holds the broadcasts of a request, divided among the stores that led its regions when it started.
type broadcastParts struct {
	starts [][]byte                // the first key of each task, ascending
	given  [][]*executor.Broadcast // for each task
	owned  []*executor.Broadcast
}

// leadingInt returns the signed integer that follows prefix in a key. The result never decreases as the key increases.
func leadingInt(key, prefix []byte) int64 {
	rest, ok := bytes.CutPrefix(key, prefix)
	switch {
	case ok:
		var word [8]byte
		copy(word[:], rest)
		return int64(binary.BigEndian.Uint64(word[:]) ^ 1<<63)
	case bytes.Compare(key, prefix) < 0:
		return math.MinInt64
	}
	return math.MaxInt64
}

// splitBroadcasts divides the keyed broadcasts among the leaders of tasks, which are in key order. A broadcast stays whole if there
// is no memory for its parts.
func (s *selector) splitBroadcasts(tasks []kvclient.Task) {
	if len(s.req.Keyed) == 0 {
		return
	}
	parts, partOf := &broadcastParts{}, map[uint64]int{}
	var intervals []executor.KeyInterval
	for _, t := range tasks {
		store, start, end := t.Region.Leader.GetStoreId(), t.Ranges[0].Start, t.Ranges[len(t.Ranges)-1].End
		if _, ok := partOf[store]; !ok {
			partOf[store] = len(partOf)
		}
		in := executor.KeyInterval{Low: leadingInt(start, s.req.KeyPrefix), High: math.MaxInt64, Part: partOf[store]}
		if len(end) > 0 {
			in.High = leadingInt(end, s.req.KeyPrefix)
		}
		intervals = append(intervals, in)
		parts.starts, parts.given = append(parts.starts, start), append(parts.given, slices.Clone(s.req.Given))
	}
	if len(tasks) == 0 || len(partOf) == 1 && !s.req.AlwaysSplit {
		return
	}
	for _, k := range s.req.Keyed {
		split, ok := s.req.Given[k.Given].Split(k.Column, intervals, len(partOf))
		if !ok {
			continue
		}
		optimization.RangeBroadcast.Applied()
		parts.owned = append(parts.owned, split...)
		for i, in := range intervals {
			parts.given[i][k.Given] = split[in.Part]
		}
	}
	s.parts = parts
}

// given returns the broadcasts for a request. Its ranges lie within those of one original task, even after a region has split or
// moved.
func (s *selector) given(ranges []*coprocessor.KeyRange) []*executor.Broadcast {
	if s.parts == nil {
		return s.req.Given
	}
	at, found := slices.BinarySearchFunc(s.parts.starts, ranges[0].Start, bytes.Compare)
	if !found {
		at--
	}
	return s.parts.given[at]
}

func (s *selector) closeBroadcastParts() {
	if s.parts != nil {
		for _, b := range s.parts.owned {
			b.Close()
		}
		s.parts = nil
	}
}
