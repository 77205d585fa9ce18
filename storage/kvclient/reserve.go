package kvclient

// Reserve preallocates the transaction's buffer for about the given number of writes. It does nothing once the buffer is in use.
func (t InternalTxn) Reserve(writes int) {
	if b := &t.buf; b.entries == nil && writes > 0 {
		b.entries, b.undo, b.sorted = make([]entry, 0, writes), make([]int32, 0, writes), make([]int32, 0, writes)
	}
}
