// Package tabular reads tables from files: CSV and its variants, whether exported by spreadsheets and programs or written by hand;
// JSON; Excel workbooks; and Parquet. Survey reads a file and infers its format and schema. Table.Write reads it again and writes
// the rows in the format of LOAD DATA.
//
// Every cell of a file is in the table, or a finding says what was left out and why. A column has a type only if all of its values
// convert without loss. If the whole file leaves a value such as 03/04/2026 ambiguous, Survey returns an AmbiguousError that names
// the option that resolves it.
//
// A file passes through these steps:
//
//	file       decompress, and recognize the format by its magic bytes; see also archive.go
//	encoding   convert the text to UTF-8
//	dialect    find the separator, quotes and escapes
//	record     split the text into cells; json.go, workbook.go and parquet.go do so for their formats
//	header     find the titles, names and units above the rows
//	footer     find the totals and notes below them
//	column     collect statistics about all cells of each column; see number.go and temporal.go
//	infer      choose the type of each column
//
// JSON objects and Parquet have neither header nor footer.
package tabular
