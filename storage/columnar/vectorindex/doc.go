// Package vectorindex finds candidates for the nearest neighbours of a query among immutable vectors. It knows rows by number, and
// has no vectors: the caller computes the distances of the candidates, and may reject any of them.
//
// An Index is an inverted file. k-means divides the rows into lists of about listRows. A row is stored as its difference from the
// centroid of its list, with 4 bits for each dimension, an eighth of the vector. As in RaBitQ (Gao and Long, 2024), vectors are
// rotated first, and a code gives an unbiased estimate of the distance with a bound on its error.
//
//	Trainer ──Train──► Builder ──AppendTo──► bytes ──Decode──► Index ──► Search
//	                      ▲────────────── Rebuild ───────────────┘
//
// A Search reads the lists of several indexes, nearest centroid first. It returns the rows whose lower bound is within the distance
// of the k-th row that the caller has accepted, which are few more than k. That distance is all that it knows about filters: the
// search widens while the unread lists are likely to have rows within it.
//
// A graph such as HNSW would need fewer distances. But it takes far longer to build, must be repaired when rows are deleted, and
// falls apart under selective filters.
//
// Vectors are little-endian float32, and all others than NULL have the index's dimensions.
package vectorindex
