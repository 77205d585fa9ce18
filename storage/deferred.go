package storage

// BackgroundCommitSource is the request source of a KvCommit whose transaction has already been reported as committed. The store
// may delay such a request by a few milliseconds, unless another one needs its keys.
const BackgroundCommitSource = "internal_background_commit"

// DeferringStore is a Store that supports WriteOptions.Deferrable.
type DeferringStore interface {
	Store
	// FlushDeferred starts the replication of all deferred writes that have been submitted. It does not block.
	FlushDeferred()
}
