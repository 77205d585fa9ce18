// Package liveness decides whether a gateway is alive. Each gateway has one Lease, which is a sequence of epochs. Whatever the
// gateway holds in the cluster names the Epoch under which it was taken: the locks of its transactions, its schema lease, its
// user-level locks and its jobs. A gateway that waits for one of these asks Lease.Ended.
//
// An epoch is an etcd lease with a record of its expiry, which is a timestamp of the cluster:
//
//	valid ──no renewal──► expired ──another gateway waits for it──► ended
//	  ▲                      │
//	  └───────renewal────────┘
//
// Safety comes from two invariants, and not from the length of the lease:
//
//   - Work under an epoch takes effect only at timestamps up to its stored expiry (Epoch.Cover).
//   - Another gateway ends an epoch only after it has got a timestamp above that expiry. A compare-and-swap orders this with the
//     renewals, and an ended epoch is never renewed.
//
// So all that is done under an epoch precedes all that others do in the knowledge of its end.
//
// Three rules keep overload and outages from ending the epochs of healthy gateways. An expired epoch lasts until a gateway waits
// for it. A slow gateway asks for a longer lease. And a gateway ends another's epoch only after its own renewals have succeeded for
// a while, which shows that the other could have renewed too.
//
// etcd itself ends an epoch after recordTTL without a renewal. Its expiry has passed by then.
//
// An epoch also announces the cluster version that its gateway uses. It reads that version after its record exists, and before it
// is valid. So once every recorded epoch has announced a version, no gateway works without it, including those that are cut off.
//
// The model is CockroachDB's sqlliveness. docs/internals/liveness.md lists the users.
package liveness
