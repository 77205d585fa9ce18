package storage

// DeadSpans may be implemented by an Iterator of CFWrite. A dead span is a range in which the newest version of each key is a
// delete at or below some timestamp, so that readers at or above it see nothing there. Scans report the ones that they have read,
// and later scans seek past them. Bounds are exclusive at the upper end, and never lie between the versions of a key.
type DeadSpans interface {
	DeadSpanFinder
	// ReportDead states that [lower, upper) is dead from ts on in the iterator's view.
	ReportDead(lower, upper []byte, ts uint64)
	// EndAtTombstones makes the iterator end where the next span with the engine's tombstones begins, and returns that span: a scan
	// cannot see them, and one step may pass any number. The search begins at from in scan order, or at the iterator's bound if from
	// is nil. Without such a span the result is nil, and the iterator has its own bounds. It must be positioned afterwards.
	EndAtTombstones(from []byte, desc bool, ts uint64) (lower, upper []byte)
}

// DeadSpanFinder is the part of DeadSpans that an Iterator with IterOptions.Prefix may implement too.
type DeadSpanFinder interface {
	// FindDead returns the span around key that is known to be dead at ts in the iterator's view. The bounds are read-only.
	FindDead(key []byte, ts uint64) (lower, upper []byte, found bool)
}
