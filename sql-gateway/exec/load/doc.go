// Package load runs LOAD DATA.
//
// The input is decoded to UTF-8 (text.go) and split into records and fields (scan.go). Each record becomes a row, to which the SET
// clause is applied (assign.go), and package dml writes the rows in chunks. Large files are parsed in parallel parts (parts.go).
// The rows for an empty table are ingested under a temporary table id and published at once (stage.go), with their columnar
// segments and statistics.
package load
