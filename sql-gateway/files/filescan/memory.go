package filescan

import (
	"math"
	"sync"
	"sync/atomic"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/charge"
)

// readMemory is charged for the decompression windows, long records and footers of a scan or a description. It is safe for
// concurrent use.
//
// The charge is the most that its readers have had at one time, and lasts until release. So it covers a record that is still being
// decoded, and a scan that has returned rows is not refused what it has had before.
//
// Several files are read at a time. Invariant: all readers but one have at most their share, so that a file that can be read alone
// can also be read among others.
type readMemory struct {
	share int64
	// alone is held by the reader that exceeds its share, among those without an order.
	alone sync.Mutex

	mu    sync.Mutex
	inUse int64
	held  charge.Held
}

func newReadMemory(m *executor.Memory, readers int) *readMemory {
	return &readMemory{share: m.Share(2, math.MaxInt64) / int64(readers), held: charge.Held{Account: m.Values()}}
}

// release is called when all readers have ended.
func (m *readMemory) release() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.held.Release()
}

// fileMemory is the charge.Account of one reader.
type fileMemory struct {
	of *readMemory
	// awaitTurn returns when the reader may exceed its share. If it is nil, the reader must not wait for others while it does, and
	// only one goroutine at a time may use the account.
	awaitTurn func() error
	bytes     atomic.Int64
	isAlone   bool
}

// Grow implements charge.Account, except that it may wait for the other readers of its statement.
func (f *fileMemory) Grow(n int64) error {
	m := f.of
	switch {
	case f.bytes.Load()+n <= m.share || f.isAlone:
	case f.awaitTurn == nil:
		m.alone.Lock()
		f.isAlone = true
	default:
		if err := f.awaitTurn(); err != nil {
			return err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	err := m.held.Cover(int(m.inUse + n))
	if err != nil {
		n = 0
	}
	f.count(n)
	return err
}

// Shrink implements charge.Account.
func (f *fileMemory) Shrink(n int64) {
	f.of.mu.Lock()
	defer f.of.mu.Unlock()
	f.count(-n)
}

func (f *fileMemory) count(n int64) {
	if f.of.inUse += n; f.bytes.Add(n) <= f.of.share && f.isAlone {
		f.isAlone = false
		f.of.alone.Unlock()
	}
}
