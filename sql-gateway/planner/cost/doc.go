// Package cost provides cardinality estimation and the cost model.
//
// An [Estimator] serves one statement on one goroutine. [Estimator.Estimate] returns the rows of a logical node and the number of
// distinct values (NDV) of its columns. It caches the result by node, so a rule that changes a node in place must update
// Estimator.Known if the estimate changes. In identifiers, a "share" is a selectivity: a fraction between 0 and 1.
//
// # Selectivity
//
// The predicates on one column are combined into a keyrange.Restriction. The selectivity comes from the first source that applies:
//
//	histogram.go         the column's histogram, adjusted for the rows changed since ANALYZE
//	having.go            a model of group sizes, for predicates on aggregate functions
//	histogram_sample.go  evaluation of any other single-column predicate on the histogram's bucket bounds
//	selectivity.go       1/NDV for equalities, and fixed defaults for other operators
//
// Selectivities of different columns are multiplied, which assumes independence. For a scan, the product is then corrected by the
// prefix NDVs of composite indexes (table.go) and by the row sample of ANALYZE (row_sample.go). Where statistics are stale
// (staleness.go), package access counts the range in the stores. A bound that is a subquery may be evaluated during planning
// (subquery_values.go).
//
// # Joins and aggregations
//
// A join whose equalities cover a unique key is estimated as a foreign-key join (unique.go). Other equi-joins and aggregations are
// estimated from NDVs (estimate.go), which propagation.go carries through projections and unions. Package rewrite corrects the
// estimates of inner joins by sampling them (join_sampling.go).
//
// # Costs
//
// The unit of cost is one row that a store reads in a table scan. cost.go has the constants and the formulas for scans, lookups and
// joins, and exchange.go those for shuffles. physical.Cost adds up the cost of a whole plan.
package cost
