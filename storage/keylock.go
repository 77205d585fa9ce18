package storage

// KeyLock is the argument of the deprecated kvclient.LocalStore.LockAndRead, and exists only so that its users compile.
type KeyLock struct {
	At                                     Region
	Key, Primary                           []byte
	StartTS, ForUpdateTS, MinCommitTS, TTL uint64
	TxnSource                              uint64
}
