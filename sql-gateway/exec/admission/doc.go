// Package admission makes the statements of a gateway wait while it lacks a resource for them. There are two kinds of queue:
//
//	Slots   CPU time   for statements that read or write rows, commits, and the logins of clients that have timed out here
//	Queue   memory     for statements that read much; Packets has further budgets for large commands
//
// A Connection holds the slot and the packet memory of one session, and a Ticket the memory of one statement.
//
// Invariants, which TestMixedLoads checks:
//   - A statement waits only for a resource that is short. One that is blocked by a lock, its client or the clock has no slot, and
//     soon has no reservation, so that only the memory counts that it really uses.
//   - Whoever holds a lock never waits for what its waiters have reserved.
//
// Work that is admitted and then runs long shares the cores at overload.Checkpoint.
package admission
