// Package tabular reads tables from files as people keep them: CSV and its relatives from spreadsheets, other programs and by hand, JSON
// objects, and Parquet. Survey reads a file once and finds out what it holds; Table.Write reads it again and gives its rows in the form that LOAD DATA takes.
//
// A file passes these steps:
//
//	file       decompression, by the file's first bytes
//	encoding   its characters become UTF-8
//	separator  text becomes records of cells
//	layout     which records are names, units, rows, totals and notes
//	column     which types all cells of a column can have: number, temporal
//
// JSON and Parquet have the last step alone, or none.
//
// What a column holds is decided by all of its cells, never by the first ones. Where the whole file leaves two readings, such as 03/04/2026,
// Survey returns an AmbiguousError that names the option which decides.
package tabular
