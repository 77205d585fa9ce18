// Package filescan reads Parquet, CSV and JSON files as a leaf of a query, from a server's directory or from S3.
//
// # Data path
//
//	Describe    patterns -> files with their versions; the first footer, or a sample of the first rows -> columns
//	Table.Plan  columns, conditions -> a Task: the splits that directories and statistics do not rule out
//	Task.Open   splits -> prefetched parts -> batches
//
// A split is a row group, a whole file, or a range of a text. A Task can be divided, and sent to other processes. Its reader
// fetches the next splits on goroutines of its own, which also decompress texts and cut them into whole records. The resulting
// parts are in memory, so the executor's workers decode them without blocking, and only the columns and rows that the operators
// above ask for. Package tabular has all rules for text and types, and package parquet those of the format.
//
// # Ownership
//
// A Table and a Task are immutable. The reader owns its goroutines, and Close waits for them. The buffer of a part returns to a
// pool when its scan is closed; batches never alias it. A Task has the credentials of its URLs, and must not be logged.
//
// # Failure
//
// Every read checks the file's version, and fails with objectstore.ErrChanged. Requests to S3 are retried by package objectstore. A
// value that does not fit its column fails the scan if the query needs it. If the type was a guess, Typing.Correct prepares another
// run of the statement. A Task yields the same rows in the same order wherever it runs, so it can be repeated.
//
// # Cost
//
// Describing reads one footer, or the first rows of a few texts; with union_by_name, those of all files. Planning reads at most
// plannedFilesMax footers, and leaves more to the readers. A reader prefetches at most an eighth of the query's memory, and streams
// a row group that would need more.
package filescan
