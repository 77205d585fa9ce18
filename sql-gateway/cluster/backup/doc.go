// Package backup backs up a cluster to a backup location (a directory or object storage) and restores it into another cluster.
//
// A full backup (Write) is a snapshot at one timestamp, read while the cluster accepts writes.
// It contains keys and values in their stored form, including the schema and accounts, and the global variables. Each
// region produces one file. The manifest, backup.json, is written last; a backup without it is incomplete.
//
//	000001.kv.zst   key-value pairs in key order; see package backuptask
//	backup.json     Manifest
//
// A log backup (WriteLog) adds every key version committed after a full backup, which allows point-in-time recovery. It differs
// from the binary log (package changes), which holds only what replicas need: a log backup also has index entries, accounts and
// statistics.
//
//	log/2026-12-22/101500_FROM_TO_PREVIOUS_TIMELINE.log.zst   versions committed between two timestamps; see segment.go
//	log/end.json         end marker: a span after the last segment in which nothing was committed; may be empty
//	log/stopped_*.json   notice of a writer with another history; see branch.go
//
// A backup location can hold one log and several full backups, each in its own directory. Copies of a cluster share its ID, so
// these objects have timelines (timeline.go), which the cluster records (ledger.go). Readers follow one chain of them (chain.go),
// and a writer stops unless its cluster has the end of that (guard.go).
//
// A Schedule has the cluster write both by itself, and delete what has expired. The Scheduler of each gateway competes for its
// lease, and the owner (owner.go) does the work. Its location also has these objects:
//
//	schedule.json                           claim
//	full/2026-12-22T030000.000Z_TIMELINE/   a full backup
//
// Restore merges the newest full backup before the target time with the log that follows it, and ingests the pairs as SST files.
// In a cluster whose gateways run, it then publishes the schema and the accounts in one transaction (onlinerestore.go). In a
// cluster that has had none, the schema version key holds an error text until the end, which prevents gateways from starting.
// RestoreTables restores selected tables into a running cluster, under new table IDs.
//
// Each data file is written or restored by one task. dispatch.go has the stores run them.
package backup
