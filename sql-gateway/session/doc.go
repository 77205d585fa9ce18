// Package session executes statements: it is the gateway behind the MySQL protocol.
//
// A Server assembles the parts that connections share: listeners, connRegistry, authenticator, statementCaches, statementStats,
// membership, replication and backgroundJobs, over the catalog, the transaction client and the global variables.
//
// Each connection has a Session. Its statements, wherever they come from, take one way: pipeline.go shows it on one screen, and
// has a file for each step. One attempt to run a statement is an execution. What is asked of it on the way has a type for each who asks:
//
//	tables        the planner: which tables there are
//	functions     expressions: variables, the clock, functions about the session
//	readSession   package read, which gives operators their rows: row locks and virtual tables
//	source        SHOW and information_schema
//	schemaChange  ddl: plans, values and rows of statements that change the schema
//
// The work itself is done elsewhere: privilege has the rules of who may run what; planner plans and opens operators; record reads and locks records by their keys; dml encodes changed rows; load runs LOAD DATA; package transaction begins and ends
// transactions; ddl changes the schema; show and infoschema answer questions about the schema; sysvar has the system variables.
//
// A statement that fails undoes its own writes. One outside of a transaction is optimistic at first; if it is in others' way, it runs
// again with locks (retry.go). DDL commits the open transaction first.
package session
