// Package transaction manages the transactions of a session: how they begin, which snapshot they read, and how they end.
//
// A session's State has at most one open Transaction. Between BEGIN and COMMIT, or with autocommit off, it spans several
// statements. Otherwise each statement is an autocommit transaction. In both cases the transaction starts with the first read or
// write that needs a timestamp.
//
// An optimistic transaction reads the snapshot at its start timestamp. A pessimistic one, which is the default, takes its snapshot
// at its first plain query; statements that change or lock rows instead read the latest committed rows and lock them. Under READ
// COMMITTED, every statement reads the latest committed rows. Under SERIALIZABLE, the snapshot itself moves forward, as long as all
// earlier reads still hold.
//
// Only snapshot.go moves the snapshot and the read timestamp of a session's transaction. A statement states its Purpose, and the
// table in policy.go decides what it sees and what it locks.
//
// Statement.Run executes one that changes or locks rows. It locks and reads, in one
// request, the records whose keys the plan knows. After execution it locks the rows that were found in other ways. It retries the
// statement if one of them has changed since it was read. With range locks, its Search also protects the key ranges that it has
// read, which replaces the validation of SERIALIZABLE; see docs/internals/range-locks.md.
//
// A historical transaction is read-only. It reads at an earlier timestamp, with the schema of that time, from any
// replica (see historical.go).
package transaction
