// Package program has MySQL's stored programs: triggers, procedures, functions and events.
//
// ReadHeader reads a CREATE up to the body. Compile makes a Program of the body: a tree of statements, in which names are resolved as MySQL does
// when a program is created. SQL statements and expressions are left to the SQL parser; the variables in them become parameters, so that values
// are never written into texts, and plans can be kept.
//
// Program.Run interprets the tree. What it needs of the session, such as running a SQL statement, it asks of a Host.
package program
