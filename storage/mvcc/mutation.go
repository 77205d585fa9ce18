package mvcc

// Mutation is an uncommitted write of the reading transaction. Key is a plain user key. A nil Value deletes the key.
type Mutation struct{ Key, Value []byte }
