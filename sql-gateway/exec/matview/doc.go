// Package matview keeps the rows of materialized views. Writers of the views' tables do nothing for it: the changes are read from
// the MVCC versions of the rows.
//
// A view has stored groups and a [State] with their timestamp T, under the view's table ID. Three rules make it exact:
//
//   - Groups and state change in one transaction, which first compares the state with the one that its writer has read. Any
//     snapshot therefore has a matching pair, and a change is applied once, however many gateways try.
//   - A [Patch] holds the groups that differ at a later timestamp S. A reader merges it into its scan, like uncommitted writes. The
//     [Maintainer] commits it, and a [Cache] applies it to a copy in memory. There is no other way to compute any of these.
//   - If the state has another fingerprint than the definition, its token is revoked (package historytoken), or a patch cannot be
//     computed for any reason, the reader runs the view's query, and the maintainer builds the view again.
//
// A view does not hold back garbage collection, except by the transaction of a running build. If the safe point passes T, reading
// the changes fails, and the third rule applies.
package matview
