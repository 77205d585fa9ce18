// Package materialize is the planner's part of materialized views. It has no access to data; package matview has.
//
// A [View] is a definition in normal form: inner joins of tables, conditions, keys and measures. Its stored rows have one row for
// each combination of identical keys, with partial aggregates that can be added and subtracted. Whatever the definition computes
// from these (averages, HAVING, the select list) is computed when it is read.
//
//	view.go      the normal form, and what is refused
//	block.go     joins as a list of tables and conditions; the canonical text of expressions
//	storage.go   the table of stored rows, and the fingerprint
//	queries.go   plans for all groups, for their changes, and for some of them
//	match.go     the replacement of a part of a statement's plan by a scan of the stored rows
//	registry.go  the views of a schema
//
// A statement that names a view binds its query like that of any view. The same matching then serves it and a statement that names
// only tables, and the query itself runs if anything does not match.
package materialize
