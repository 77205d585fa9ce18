// Package program parses MySQL stored programs: triggers, procedures, functions and events.
//
// Read parses a CREATE statement up to the body. Compile turns the body into a Program, a tree of statements, and resolves
// the names that MySQL resolves at creation time. The SQL parser parses embedded SQL statements and expressions. Variable
// references in them become parameter markers, so values are never interpolated into SQL text and plans can be cached.
package program
