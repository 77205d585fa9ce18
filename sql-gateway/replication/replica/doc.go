// Package replica applies the binary logs of MySQL and MariaDB servers to the cluster.
//
// A Channel configures one source and its filter. Channels are stored in the cluster. Each runs on one gateway at a time and fails
// over to another when that gateway dies. A Manager decides which channels run on its gateway.
//
//	source ── Stream ──► Transaction ── applier ──► Session, one for each worker
//
// A Stream decodes the events of the log, applies the filter and assembles transactions.
//
// The applier distributes batches of consecutive transactions to its workers. A batch waits for earlier ones whose write set
// overlaps its own; independent batches run in parallel, but commit in source order. The cluster therefore always has a prefix of
// the source's history. A DDL statement runs alone. So does a large transaction, which arrives in parts and commits with the last
// one. A transaction that cannot be applied stops the channel after all earlier ones are applied.
//
// After DDL, the channel compares the definitions of the changed tables with the source's, and stops if they differ (drift.go).
// It does the same with their rows unless the statement is known to preserve values (verify.go).
//
// Each commit also writes the worker's progress record. The record has the low-water mark, before which every transaction is
// applied, and the transactions beyond it that the worker has applied. Whenever the gateway dies, the records of all workers
// together identify exactly the applied transactions. A gateway that takes over rewrites all records. This fences the previous
// owner: its workers find their records changed, and their commits fail.
package replica
