// Package access performs access path selection: it chooses how to read each table.
//
// A [Path] is a scan of the record keys or of an index, either complete or limited to key ranges. A [Finder] builds one path per
// key, estimates its cost with package cost, and returns the cheapest. It serves one statement on one goroutine.
//
//	ChoosePath        the cheapest table scan, covering index scan or index lookup
//	FirstPath         a path that provides the order for ORDER BY ... LIMIT, and stops early
//	PartialOrderPath  a path that provides only a part of that order
//	LoosePath         a path on which a grouping seeks from one key prefix to the next
//	SkipPath          a path that is restricted by later key columns, for each value of the leading ones
//	MergedPaths       one index per branch of an OR (index merge)
//	LookupPath        the inner side of an index join, whose key values come from the outer rows
//
// # From predicates to key ranges
//
// Index access (rule index_access) matches predicates with the columns of a key, from the first column on. Each restricted column
// is a [Part]. All parts but the last must have point values; the last may have bounds. With an index on (a, b, c):
//
//	Scan[a IN (1, 2) AND b > 5 AND c = 7](t)
//	=>  Select[c = 7](IndexRangeScan[(1 5, 1 +inf], (2 5, 2 +inf]](t))
//
// The predicates that the ranges do not enforce are residual; see [Path.Residual]. Predicates on an expression can use an index on
// an equal generated column (generated.go). An OR narrows the ranges to the union of those of its branches (disjunction.go).
// A spatial index is restricted to the cells around a geometry (spatial.go).
//
// A path stores expressions rather than keys, so that a cached plan or a correlated subquery can run with other values. At
// execution time, [Path.Bind] substitutes the values. [Path.Ranges] then encodes the key ranges, or [Path.Records] the keys for
// point gets. For a partitioned table, [Pruning] selects the partitions and [Path.Spread] maps the ranges to them.
package access
