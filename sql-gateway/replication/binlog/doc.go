// Package binlog serves the cluster's change log (package changes) to MySQL replicas and other binary log readers.
//
// A Writer encodes transactions as events, byte for byte as MySQL 9.7 does with binlog_row_image and binlog_row_metadata set to
// FULL. Events are not stored: the change log holds rows, and events are generated for each reader. Serve runs a binlog dump for
// one reader. It finds the start by position or by GTID set, and then sends events, heartbeats and file rotations.
//
//	event.go         event headers and checksums
//	transaction.go   the events of a transaction
//	dependencies.go  write-set dependency tracking for parallel apply
//	query.go         QUERY events and their status variables
//	tablemap.go      TABLE_MAP events
//	rows.go          row events
//	cell.go          encoding of column values
//	json.go          MySQL's binary JSON
//	mariadb.go       differences for MariaDB replicas
//	file.go          file names and file headers
//	gtid.go          GTID sets
//	client.go        the request that a dump command and its user variables make
//	dump.go          binlog dumps
//	settings.go      system variables
//	purge.go         PURGE BINARY LOGS
//	snapshot.go      the log position of a snapshot
//	describe.go      SHOW BINLOG EVENTS
package binlog
