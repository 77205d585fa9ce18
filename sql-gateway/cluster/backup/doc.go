// Package backup copies the SQL tables of a cluster to a directory or to object storage, and from there into another cluster.
//
// A full backup (Write) is the state at one timestamp, read through the transactional client while others write: keys and values as they are
// stored, with the schema, accounts and global variables. The place has a file for each region that was read, and backup.json, which is written
// last: without it the backup is incomplete.
//
//	000001.kv.zst   pairs in ascending order, each as its lengths and bytes, compressed and with a checksum (RFC 8878)
//	backup.json     Manifest
//
// A log backup (WriteLog) adds the versions of all keys that were committed since, so that the state of any time can be restored. It is not the
// binary log (package changes), which has what replicas need: this one has index entries, accounts and statistics, too.
//
//	log/2026-12-22/101500_FROM_TO.log.zst   versions committed between two timestamps, see segment.go
//	log/end.json                            a span after the last segment in which nothing was committed
//
// A place may have several full backups, each in a directory of its own, and one log.
//
// A restore merges the newest full backup before the requested time with the log since, and writes the pairs as finished tables of the storage
// engine. No gateway starts until it has succeeded: the schema version, which is written last, is a text until then. RestoreTables writes some of the
// tables into a cluster that is in use, under new ids.
package backup
