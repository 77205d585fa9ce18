// Package transaction has the transactions of sessions: how one begins, what it sees, and how it ends.
//
// A session's State has at most one Transaction open. Between BEGIN and COMMIT, and without autocommit, it spans statements; else
// each statement is a transaction by itself. Either begins with the first read or write that needs a timestamp.
//
// A transaction reads the snapshot of its start. In a pessimistic one, which is the default, statements that change or lock rows read the
// newest ones instead and lock them; one of level READ COMMITTED reads the newest with every statement. A historical transaction reads a
// timestamp of the past, under the schema of then, from any replica, and does not write (historical.go).
package transaction
