// Package autoinc is the owner of the AUTO_INCREMENT counters of a cluster. It runs in the leading placement driver, and gateways
// ask it for exactly the values that a statement needs. Values therefore increase in the whole cluster, and without gaps.
//
// A stored counter is an upper bound: no value at or above it has been generated, or given by a client. The Owner raises it a
// little ahead of demand, and serves the spare values in between from memory. It returns them, by lowering the counter, when a
// table is idle and before its term ends. A crash skips them.
//
// # Fencing
//
// An Owner exists for one term of a leader. Three rules keep a former one harmless, however long it has paused:
//
//   - It serves spare values only while the leader's lease is valid, like timestamps.
//   - It uses a transaction only if the lease was still valid after the transaction had begun.
//   - Its first answer for a table follows a write of the counter, even of the same value. A transaction of a former Owner has then
//     either committed before, or fails with a write conflict.
//
// # Other writers
//
// ALTER TABLE, restores and repairs write counters too, and then change the schema version. A request with another version than
// the previous one makes the Owner read the counter. If that has changed, the Owner drops its spare values.
//
// The model is TiDB's auto ID service (AUTO_ID_CACHE=1).
package autoinc
