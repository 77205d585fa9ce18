// Package tabular reads tables from files: CSV and its variants, whether exported by spreadsheets and programs or written by hand;
// JSON; Excel workbooks; Parquet; and Arrow. Survey reads a file and infers its format and schema. Table.Write reads it again and
// writes the rows in the format of LOAD DATA.
//
// Every cell of a file is in the table, or a finding says what was left out and why. A column has a type only if one notation reads
// all of its cells and prints them back. If two do so with different values, as for 03/04/2026, Survey returns an AmbiguousError
// that names the option that resolves it.
//
// A file passes through these steps:
//
//	file       decompress, and recognize the format by its magic bytes; see also archive.go
//	encoding   convert the text to UTF-8
//	dialect    find the separator, quotes and escapes; see separator.go and escapes.go
//	record     split the text into cells; json.go, workbook.go, parquet.go and arrow.go do so for their formats
//	header     find the titles, names and units above the rows; tworows.go joins two rows of names
//	rows       leave out comments, repeated headers and bad rows; footer.go finds totals and notes
//	column     read each cell in every notation that is still possible, and count the cells by their traits
//	roundtrip  choose the notation of each column; assign.go also handles types that are given, and geometry.go those of shapes
//	loss       report how the stored values differ from the cells
//
// JSON objects, Parquet and Arrow have neither header nor footer.
//
// Package filescan queries files in place with the same steps. There sample.go infers a Rule for each column from the first rows,
// pieces.go divides a text for several workers, and decoder.go checks each cell against its rule and appends it to a vector.
// guess.go says what happens if the rule was wrong. parquetvector.go converts the values that need no cells.
package tabular
