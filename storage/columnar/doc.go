// Package columnar maintains columnar replicas: copies of key ranges in columnar form that follow the row store as it changes.
//
// A range is tiled by segments. A segment has an immutable base, which is the snapshot of its range at one timestamp in blocks of
// up to column.BatchSize rows, and an in-memory delta with all later versions and all locks:
//
//	raft apply ──Applied──► change log ──locate, decode──► delta ──┐
//	                                                               ├──Plan──► patched blocks, in key order
//	row store ──Build.Load──► base (files) ────────────────────────┘
//	                           ▲───────────── Build.Merge ◄── base + delta
//
// The delta is positional: each entry records the row of its base block that it replaces or precedes. A scan computes a patch for
// each changed block from the entries that are visible to it, and applies the patch to the encoded columns that it loads. The
// result is a dense block in key order, so that operators cannot distinguish it from an unchanged one. A merge writes the same
// patched blocks to a new base.
//
// A bulk load writes its bases from the pairs that it ingests (ingest.go).
//
// A column of vectors may have indexes (indexfile.go). A Search returns candidates from them, and a Gatherer reads their values.
//
// Replicas are derived data and may be dropped at any time. A plan leaves to the row store whatever no segment can serve.
//
// # Correctness
//
// The base at T has every version committed at or below T, because T was resolved when the base was written: a read at T had raised
// the region's maximum read timestamp, and no lock that could commit at or below T was left. The delta has every later version and
// every lock, because a build starts logging changes before it takes its snapshot, and applying a change twice has no effect. A
// store calls Applied before it acknowledges a write, so a segment is at least as recent as any linearizable read that was opened
// before Plan. Garbage collection does not affect it, since it keeps its own versions.
//
// The row store accepts any commit timestamp that a lock allows, also from a client that has taken it too early. A delta that sees
// its lock committed at or below T therefore drops the segment.
//
// A detached segment has no delta and serves no scans. Segments are detached after a restart, when they are cut at a region
// boundary, and under memory pressure. Build.Load attaches them again by reading the newer versions from the row store, see
// catchUp.
package columnar
