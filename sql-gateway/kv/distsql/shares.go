package distsql

import (
	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"
)

// Share holds the execution statistics of one store in an exchange.
type Share struct {
	Rows []uint64 // rows produced by each executor, in DAG order
	Sent uint64   // bytes sent to other stores
}

// Shares maps store IDs to their statistics.
type Shares map[uint64]*Share

// Merge adds the statistics in others to s.
func (s *Shares) Merge(others Shares) {
	for store, o := range others {
		s.forStore(store).add(o)
	}
}

func (s *Shares) forStore(store uint64) *Share {
	if *s == nil {
		*s = Shares{}
	}
	if (*s)[store] == nil {
		(*s)[store] = new(Share)
	}
	return (*s)[store]
}

func (s *Share) add(o *Share) {
	s.Sent += o.Sent
	for i, n := range o.Rows {
		if i == len(s.Rows) {
			s.Rows = append(s.Rows, 0)
		}
		s.Rows[i] += n
	}
}

// recordShare records a store's statistics from resp for EXPLAIN ANALYZE.
func (s *selector) recordShare(store uint64, resp *coprocessor.Response) {
	sel := new(tipb.SelectResponse)
	if s.req.Stats == nil || sel.Unmarshal(resp.Data) != nil { // finish reports a decoding error
		return
	}
	own := new(Share)
	for _, e := range sel.ExecutionSummaries {
		own.Rows = append(own.Rows, e.GetNumProducedRows())
		own.Sent += e.GetTiflashNetworkSummary().GetInnerZoneSendBytes()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.req.Stats.Shares.forStore(store).add(own)
}
