// Package program parses and interprets MySQL stored programs: triggers, procedures, functions and events.
//
// ReadHeader parses a CREATE statement up to the body. Compile turns the body into a Program, a tree of statements, and resolves
// the names that MySQL resolves at creation time. The SQL parser parses embedded SQL statements and expressions. Variable
// references in them become parameter markers, so values are never interpolated into SQL text and plans can be cached.
//
// Program.Run interprets the tree. It calls a Host for everything that needs the session, such as executing a SQL statement.
package program
