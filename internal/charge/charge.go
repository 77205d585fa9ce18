// Package charge has the rule for memory whose size the input decides: it is charged to an account before it is allocated.
//
// Code that reads or computes values keeps a Held beside its buffers, and calls Cover before they grow. An account refuses with
// MySQL error 8175, which the caller passes on, so that the statement can run again later. It first waits if that is not possible.
package charge

// Account is the memory of a statement or a request. It is safe for concurrent use.
type Account interface {
	// Grow charges n bytes, or fails with error 8175 and charges nothing.
	Grow(n int64) error
	Shrink(n int64)
}

// Free is how much a Held covers without a charge, so that ordinary rows share no counter.
const Free = 64 << 10

// Held is the charge for the buffers of one owner. It is not safe for concurrent use. Without an Account it allows everything.
type Held struct {
	Account Account
	bytes   int64
}

// Cover raises the charge to at least n bytes.
func (h *Held) Cover(n int) error {
	if int64(n) <= max(h.bytes, Free) || h.Account == nil {
		return nil
	}
	more := int64(n) - h.bytes
	if err := h.Account.Grow(more); err != nil {
		return err
	}
	h.bytes += more
	return nil
}

// Release gives the charge back. The Held can be used again.
func (h *Held) Release() {
	if h.bytes > 0 {
		h.Account.Shrink(h.bytes)
		h.bytes = 0
	}
}
