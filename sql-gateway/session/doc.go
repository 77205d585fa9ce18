// Package session runs the statements of a client.
//
// Each connection has a Session. The sessions of a gateway share a Gateway, which package sqlserver assembles. That package, the
// background jobs and replication are above this one; the latter two run their statements in an Internal session.
//
// Every statement takes one path: pipeline.go shows it on one screen, and each step has a file. One attempt to run a statement is
// an execution. Each package that calls back into it has an adapter:
//
//	tables        the planner: name resolution and metadata locks
//	functions     expressions: variables, the clock, functions about the session
//	readSession   package read: row locks and system tables
//	source        SHOW and information_schema
//	schemaChange  package ddl: plans, values and rows for a schema change
//	programHost   package interpreter: the statements of triggers, routines and events
//
// The session decides in which transaction a statement runs, and with which privileges and locks. The packages below planner, exec
// and replication implement the statements, and know nothing of sessions. A new statement belongs there too.
//
// A statement that fails undoes its own writes. Autocommit DML is optimistic at first, and runs again with locks after a conflict
// (retry.go). DDL commits the open transaction first.
package session
