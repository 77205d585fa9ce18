// Package parquet reads the columns of a Parquet file. A Column yields one value at a time, with its repetition and definition
// levels. A Flat yields the values of a column that is not nested in runs of many rows.
//
// The metadata is decoded with parquet-go. Pages are decoded here, because the files come from users and are read within a gateway:
// both parquet-go and Arrow allocate as much as a page's counts claim, and neither reads every encoding and both LZ4 framings. The
// decoders of this package hold one page per column and allocate nothing by a count. Page checksums are verified.
package parquet
