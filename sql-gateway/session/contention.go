package session

import (
	"hash/maphash"
	"sync/atomic"

	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// contention knows which kinds of UPDATE and DELETE mostly meet other writers at present. Such a statement skips its optimistic
// attempt, and locks its ranges before it reads them. It would otherwise do its work twice in vain before it even waits, and that
// work would starve the holder of the locks. It is safe for concurrent use.
//
// Statements share a score by the hash of their digest. A collision only changes how they reach the same result.
type contention struct{ scores [1024]atomic.Int32 }

// A score rises with each execution that meets another writer, and falls with each that does not.
const contendedScore, scoreMax = 8, 16

var contentionSeed = maphash.MakeSeed()

// contentionScore returns the score of an UPDATE or DELETE that is recorded, and otherwise nil. Without range locks it is nil too,
// because an optimistic attempt then waits for fewer rows than a pessimistic one.
func (e *execution) contentionScore() *atomic.Int32 {
	if e.m.shape == nil || !e.updatesOrDeletes() || !e.s.txn.UsesRangeLocks() {
		return nil
	}
	scores := &e.s.gw.contention.scores
	return &scores[maphash.String(contentionSeed, e.m.shape.Digest)%uint64(len(scores))]
}

func (e *execution) isContended() bool {
	score := e.contentionScore()
	return score != nil && score.Load() >= contendedScore && e.s.vars.At(sysvar.TiDBDMLType).Text != "bulk"
}

// recordContention follows the statement's last attempt. Without contention it writes nothing.
func (e *execution) recordContention() {
	score := e.contentionScore()
	if score == nil {
		return
	}
	switch old, met := score.Load(), e.attempt > 1 || e.locking.Restarted; {
	case !met && old == 0:
	case met || e.s.process.Waits.Times()[waits.RowLock] > 0:
		score.CompareAndSwap(old, min(old+1, scoreMax)) // a lost update does not matter
	default:
		score.CompareAndSwap(old, old-1)
	}
}
