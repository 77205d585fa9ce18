package storage

// VersionLog may be implemented by an Iterator of CFWrite with IterOptions.Prefix. IterOptions.MinTS skips only whole blocks, and
// nothing in memtables, so the engine can also list the recent versions of ranges in memory.
type VersionLog interface {
	// LoggedVersions returns, in order, keys within the iterator's bounds that include all of its versions with timestamps in
	// (from, to]. The keys are read-only. No version within the bounds is above newest. ok is false if they are unknown, or too many.
	LoggedVersions(from, to uint64) (keys [][]byte, newest uint64, ok bool)
	// LogVersions asks for a log of the iterator's bounds. It costs a scan of the versions above from. Later views can use the log,
	// for the timestamps above those that exist now.
	LogVersions(from uint64) error
}
