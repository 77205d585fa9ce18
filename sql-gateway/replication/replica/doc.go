// Package replica applies the binary logs of MySQL and MariaDB servers to the cluster.
//
// A Channel says which source is replicated, and with which filter. Channels are records of the cluster; each is run by one gateway at a time, and by
// another one when that gateway is gone. A Manager decides which of them run here.
//
//	source ── Stream ──► Transaction ── applier ──► Session, one for each worker
//
// A Stream puts the events of the log together to transactions. The applier hands them to its workers. One that has rows in common with an earlier one
// waits for it, the others run side by side, and a statement that changes the schema runs alone. What waits for the same rows is committed together. A large
// transaction comes in parts, each of which is committed before the next one is read.
//
// Each transaction also writes the record of its worker (progress): the position up to which everything is applied, and which transactions beyond it
// the worker has applied. The records of all workers together say exactly what is there, whenever the gateway dies. A gateway that takes over
// writes all of them anew, and what the one before still tries to commit fails, because it has read another record.
package replica
