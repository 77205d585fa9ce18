package node

const (
	// maxMemTables is how many memtables an engine may hold in memory: the active one, those being flushed, and one empty spare.
	maxMemTables     = 5
	minMemTableBytes = 2 << 20
	maxMemTableBytes = 64 << 20 // the default, if memory allows
)

// memTableSize returns the memtable size for the data engine and the raft log engine, chosen so that all their memtables together
// fit in MemTableBytes.
func (o *StoreOptions) memTableSize() int64 {
	if o.MemTableBytes == 0 {
		return maxMemTableBytes
	}
	return min(max(o.MemTableBytes/(2*maxMemTables), minMemTableBytes), maxMemTableBytes)
}
