package coprocessor

import (
	"sync"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
)

// memoryHolders knows which transactions hold the store's memory. Operators never wait for memory, because their statement may hold
// some through other requests. They fail, and the gateway needs to know whether another attempt can succeed.
type memoryHolders struct {
	mu       sync.Mutex
	accounts map[*executor.Memory]uint64 // the read timestamp of each request
}

func (h *memoryHolders) add(account *executor.Memory, ts uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.accounts == nil {
		h.accounts = map[*executor.Memory]uint64{}
	}
	h.accounts[account] = ts
}

func (h *memoryHolders) remove(account *executor.Memory) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.accounts, account)
}

// busyShare is the part of the store's memory, 1/8, from which the requests of other transactions are worth waiting for.
const busyShare = 8

// explain marks e as temporary if it refuses memory to a request at ts, and other transactions hold much of limit. others is
// what they hold apart from their requests' accounts.
func (h *memoryHolders) explain(e *value.Error, ts uint64, limit, others int64) *value.Error {
	if !executor.IsMemoryContention(e) {
		return e
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for account, at := range h.accounts {
		if at != ts {
			others += account.Used() + account.Values().Used()
		}
	}
	if others > limit/busyShare {
		return executor.StoreBusy(e)
	}
	return e
}
