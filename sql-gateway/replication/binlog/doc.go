// Package binlog serves a log of changes to MySQL's replicas and readers of its binary log.
//
// A Writer turns transactions into events, byte for byte as MySQL 9.7 logs them with binlog_row_image and binlog_row_metadata FULL. Nothing of them is
// stored: the log has rows, and events are made for each reader. A Dump is what a reader gets: it finds where to begin, by position or by GTIDs, and
// sends events, heartbeats and the changes of files.
//
//	event.go         headers and checksums
//	transaction.go   the events of a transaction
//	dependencies.go  which transactions a replica may apply at the same time
//	query.go         QUERY events, with what a statement depends on
//	tablemap.go      TABLE_MAP events
//	rows.go          row events
//	cell.go          values; json.go those of JSON
//	mariadb.go       what MariaDB's replicas get in place of MySQL's events
//	file.go          what files begin with
//	gtid.go          sets of GTIDs
//	dump.go          streams of events
//	moment.go        the place that belongs to a snapshot
//	describe.go      SHOW BINLOG EVENTS
package binlog
