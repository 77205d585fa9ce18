// Package record implements point reads and row locks. It reads and locks the records that a statement identifies by a primary or
// unique key, which is the most common access pattern of applications.
//
// All point reads use an Iterator: queries of stored columns, operators above a scan, DML, and unique and foreign key checks. It
// sends a Get for one key and a BatchGet for several. A Decoder converts the records to values, by row or by column.
//
// A Lock describes how to lock rows, and Keys collects their keys. transaction.Statement decides when a statement locks them.
package record
