// Package schema describes databases, tables, views and stored programs, and makes such descriptions of CREATE and ALTER statements.
//
// A Snapshot is the schema at one time. It does not change once it is published, so statements read it without locks; a change edits a clone.
// The package has neither a cluster nor a clock: package catalog stores schemas, and changes them together with the rows.
//
//	create.go            a Table of a CREATE TABLE, by a tableBuilder that also serves ALTER TABLE
//	alteration.go        the draft of an ALTER TABLE, and what is to be done with the rows
//	names.go             what the names in statements mean
//	print.go             SHOW CREATE
//	record.go            the stored form, which older releases refuse if they do not know all properties of a table
package schema
