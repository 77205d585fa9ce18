// Package ddl executes the statements that change the schema: CREATE, ALTER, DROP and their kin, for databases, tables, views, stored programs and
// the temporary tables of a session.
//
// Statement.Run ends the open transaction and has the catalog change the schema; what of a statement the catalog cannot know is worked out
// here. CREATE TABLE ... SELECT and views get the columns of their query, partitions the constants in their bounds, stored programs the settings that
// they are created under. Rows that a statement moves are written by an INSERT ... SELECT, which the session runs.
//
// TemporaryTables has the tables that one session alone sees. Their DDL concerns nobody else, and their rows are part of its transactions.
package ddl
