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
// Until the cluster version is 0.8, gateways of 0.7.0 may reserve values themselves, at any time. The Owner is then not exclusive:
// it reads the counter for every batch of requests. Such a gateway uses its own spare values for as long as the counter stays the
// same, so the Owner never leaves a counter at the value that it has found. While a placement driver of 0.7.0 leads, each gateway
// has an Owner of its own, without spare values.
//
// The model is TiDB's auto ID service (AUTO_ID_CACHE=1).
package autoinc
