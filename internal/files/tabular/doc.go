// Package tabular reads tables from files: CSV and its variants, whether exported by spreadsheets and programs or written by hand;
// JSON objects; and Parquet. Survey reads a file once and infers its format and schema. Table.Write reads it again and writes the
// rows in the format of LOAD DATA.
//
// A file passes through these steps:
//
//	file       decompress, as detected from the magic bytes
//	encoding   convert the text to UTF-8
//	separator  split the text into records and cells
//	layout     classify the records as header, units, rows, totals and notes
//	column     infer the type of each column; see number.go and temporal.go
//
// JSON skips the separator and layout steps. Parquet declares its types, so only the lengths of text columns are inferred.
//
// Type inference uses all cells of a column, never only a sample. If the whole file leaves a value such as 03/04/2026 ambiguous,
// Survey returns an AmbiguousError that names the option that resolves it.
package tabular
