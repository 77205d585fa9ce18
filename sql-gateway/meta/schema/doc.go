// Package schema defines the metadata of databases, tables, views and stored programs, and builds it from CREATE and ALTER
// statements.
//
// A Snapshot is one version of the schema. It is immutable once published, so statements read it without locks. A schema change
// edits a clone, called a draft. The package has no access to the cluster or a clock: package catalog stores schemas and changes
// the rows to match.
//
//	create.go            tableBuilder, which builds a Table for CREATE TABLE and edits one for ALTER TABLE
//	alteration.go        Alteration: the draft of an ALTER TABLE, and the data changes that it requires
//	names.go             resolution of database and table names; RENAME TABLE and CREATE TABLE ... LIKE
//	print.go             SHOW CREATE
//	replica*.go          the DDL with which replicas repeat a change
//	record.go            the stored format, which older releases reject if a table uses features that they lack
package schema
