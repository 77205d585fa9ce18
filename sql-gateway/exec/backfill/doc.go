// Package backfill writes the keys that a DDL job needs for the existing rows of a table: the entries of new indexes, or a copy of
// the whole table with another definition.
//
// A Copier scans a snapshot of the old table, converts and encodes each row, and commits or ingests the keys together with the
// job's progress. It then catches up with concurrent writes by replaying the table's change log. Before the job publishes
// the keys, the Copier compares them with the table by checksum. Package catalog schedules the jobs.
//
// Stores in other processes do most of the copy and of the first comparison; distribute.go says when and how. They run a Copier
// too, without a session (worker.go). On a large machine, so does a store in the gateway's own process.
package backfill
