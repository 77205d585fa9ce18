package importer

import (
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/storage/columnar/replicas"
)

// tables are the SSTables of one request.
type tables struct {
	*raftstore.Tables
	// rows reaches from the first to the last table with rows among the pairs. It is zero if there are none.
	rows tablekey.Range
	// source has the pairs of the SSTables, if columnar segments are to be made from them.
	source *replicas.Ingestion
}

// size returns the memory of the SSTables and the pairs.
func (t *tables) size() int {
	if t.source == nil {
		return t.Bytes()
	}
	return t.Bytes() + t.source.Pairs.Bytes()
}

// staging holds, by UUID, the SSTables that were written but not yet ingested. Abandoned entries expire after stagedTTL.
//
// The Service owns it. mu guards tables and bytes, which is always the total size of the entries in tables.
type staging struct {
	now func() time.Time

	mu     sync.Mutex
	tables map[string]stagedTables
	bytes  int
}

type stagedTables struct {
	*tables
	since time.Time
}

const (
	// stagedBytesMax limits the total size of the staged SSTables.
	stagedBytesMax = 256 << 20
	// stagedTTL is how long an SSTable stays staged if its client does not ingest it.
	stagedTTL   = time.Minute
	busyBackoff = 200 * time.Millisecond
)

// put removes expired entries and stages t. It returns a ServerIsBusy error if t does not fit beside the remaining entries.
func (s *staging) put(uuid []byte, t *tables) (busy *errorpb.Error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.now()
	for id, old := range s.tables {
		if id == string(uuid) || now.Sub(old.since) > stagedTTL {
			s.removeLocked(id)
		}
	}
	if s.bytes > 0 && s.bytes+t.size() > stagedBytesMax {
		const reason = "too many tables are waiting to be ingested"
		return &errorpb.Error{
			Message: reason, ServerIsBusy: &errorpb.ServerIsBusy{Reason: reason, BackoffMs: uint64(busyBackoff.Milliseconds())},
		}
	}
	s.tables[string(uuid)] = stagedTables{t, now}
	s.bytes += t.size()
	return nil
}

func (s *staging) removeLocked(id string) {
	if t, ok := s.tables[id]; ok {
		s.bytes -= t.size()
		delete(s.tables, id)
	}
}

func (s *staging) get(uuid []byte) *tables {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tables[string(uuid)].tables
}

func (s *staging) remove(uuid []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.removeLocked(string(uuid))
}
