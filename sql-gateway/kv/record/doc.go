// Package record reads and locks records by their keys: those of the rows that a statement names by a primary or unique key, which are most rows
// that applications ask for.
//
// All who know keys read by an Iterator: queries of stored columns, operators above a scan, changes of rows, checks of unique and foreign keys. One
// key takes a get, several a batch. A Decoder makes values of the records, row by row or by columns.
//
// A Lock is how rows are locked. Statements of pessimistic transactions run by Statement.Run: it locks and reads in one request the records that
// the plan names by their keys, locks afterwards what was found in other ways, and repeats the statement until its rows are as it had read them.
package record
