// Package ddl executes DDL statements (CREATE, ALTER, DROP and related ones) on databases, tables, views, stored programs and a
// session's temporary tables.
//
// Statement.Resolve authorizes the names of a statement; see resolve.go. Its action commits the open transaction and asks the
// catalog to change the schema. This package computes the inputs that the catalog cannot derive itself: the columns of the query in
// CREATE TABLE ... SELECT and CREATE VIEW, the constant values of partition bounds, and the session settings that a stored program
// is created with. A statement that copies rows does so with an INSERT ... SELECT, which the session runs.
//
// TemporaryTables holds the tables that only one session sees. DDL on them does not affect other sessions, and their rows take part
// in the session's transactions.
package ddl
