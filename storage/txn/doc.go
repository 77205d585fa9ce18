// Package txn runs the commands of distributed transactions on one store: the storage side of the Percolator protocol. Package
// kvclient describes the other side.
//
// Manager has one method for each RPC, named like it. Outcomes that belong to the protocol, such as locks and conflicts, are inside
// the responses. The error of a method is a *storage.RegionError, the context's error, storage.ErrUndetermined, or a failure of the
// store.
//
// # Commits
//
// Prewrite puts the values of a transaction behind locks on its keys. One of them, the primary, decides: the transaction is
// committed once Commit has turned that lock into a write record, whatever happens to its client. A client that meets an abandoned
// lock asks for the primary (CheckTxnStatus), which rolls an expired transaction back. It then finishes the other keys accordingly
// (ResolveLock).
//
//	variant         the transaction is committed when                             file
//	--------------  ------------------------------------------------------------  -------------
//	two phases      its primary has a write record                                commit.go
//	async commit    all of its keys are prewritten                                prewrite.go
//	one phase       the prewrite is applied, which writes records and no locks    prewrite.go
//	bulk write      as with two phases, but it prewrites while it runs            flush.go
//	write-prepared  as with two phases; a commit map then publishes its versions  commitmap.go
//
// One phase may span the regions that this store leads (docs/internals/atomic-writes.md), and may include the validation of the
// transaction's reads (validation.go).
//
// # Isolation of commands
//
// Latches order commands and last only as long as one command. A writing command
//
//	takes the latches of its keys -> takes a snapshot -> checks, and collects changes -> storage.Store.Submit -> releases
//
// so that commands on one key see each other's results, and each writes all or nothing. A command that cannot name its keys takes a
// range latch (rangelatch.go). No command holds a latch while it waits for a lock.
//
// Reads take no latches. Every reader passes Concurrency instead, which raises max_ts and shows it the keys that are being
// prewritten. A store that chooses a commit timestamp chooses it above max_ts, so no commit appears below a read that has been
// served. A read barrier does the same for a reader of a follower (readbarrier.go).
//
// # Isolation of transactions
//
// Locks last as long as a transaction:
//
//	lock         blocks                       is kept                                   if it is lost
//	-----------  ---------------------------  ----------------------------------------  ---------------------------------
//	prewrite     readers, writers             in the region                             it never is
//	pessimistic  writers                      in the leader's memory, or in the region  the prewrite looks for a change
//	shared       writers, but no other share  likewise                                  the prewrite looks for a change
//	range        see storage.RangeMode        in the leader's memory                    the commit scans for a change
//
// So a lock in memory only makes others wait, and a check at commit provides the safety. All of them are replicated before a
// planned change of leader or bounds (handover.go), so only a crash loses any (lostlocks.go). Locks on keys are also replicated
// when one transaction has many.
//
// Manager.grant decides on each new lock on a key, and rangeRequest on each range. They cannot miss each other, because the one
// runs under the key's latch and the other under a range latch. With early lock release, a lock passes to the next transaction as
// soon as its holder's commit is proposed (earlylock.go). That transaction cannot commit before its predecessor is durable.
//
// # Waits
//
// Requests for a key wait in its queue, oldest transaction first (lockwait.go). Requests for ranges wait in one queue, in which
// later ones yield to earlier ones for a bounded time (rangequeue.go). A prewrite does not wait: it returns the lock in its way. If
// that is a range lock, the client waits with a request for the range of the key.
//
// Each wait is reported to the Detector, and the request that closes a cycle fails. A wait ends after ManagerOptions.LockWait at
// the latest. The client then checks whether the holder is alive, and asks again.
//
// # Invariants
//
//   - A transaction has a write record or a rollback record on a key, never both, and all its keys agree with its primary.
//   - Two transactions never hold conflicting locks within one leadership of a region.
//   - What is kept in memory belongs to one leadership and one epoch of its region. A command of an earlier one fails as stale.
package txn
