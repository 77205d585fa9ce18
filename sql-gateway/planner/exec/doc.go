// Package exec runs physical plans in the gateway, and renders them for EXPLAIN.
//
// A [Query] is a planned statement. [Query.Open] runs its uncorrelated scalar subqueries, and returns the root of a tree of
// pull-based, vectorized operators (executor.Operator). The plan is immutable: [Query.For] shares it with an execution that has
// other parameter values. One Query runs one execution at a time.
//
// The package has no access to storage. The session supplies a [Runtime], which sends each [ReadRequest] to the stores, generates
// virtual tables and locks rows.
//
// # Opening a plan
//
// An opener (open.go) substitutes parameters and outer references, and converts the plan to tipb, the format of coprocessor
// requests. The plan below a physical.Reader becomes the DAG of a ReadRequest. Filters, projections, hash joins, aggregations,
// sorts and windows above the readers also become tipb, from which package executor builds the same operators that the stores use.
//
// The remaining operators have no tipb form. They are implemented here, and are the leaves of the tipb tree:
//
//	lookupOp       lookup.go        index lookup and index merge: reads handles from indexes, then rows by handle
//	lookupJoinOp   lookup.go        index join: turns the outer keys into ranges; scans the table if there are too many
//	filterJoinOp   keyfilter.go     hash join that passes its build keys to runtime filters before it opens the probe side
//	broadcastOp    broadcast.go     broadcast join: evaluates the build sides, and sends them with the request
//	exchangeOp     exchange.go      stages of shuffle joins and aggregations in the stores, which stages.go starts
//	batchedJoinOp  batched_join.go  order-preserving join for ORDER BY ... LIMIT
//	growingRead    growingread.go   ordered read with a growing limit
//	applyOp        apply.go         correlated subquery that runs once per outer row
//	sharedOp       shared.go        scan of a materialized CTE
//	recursiveOp    recursive.go     recursive CTE
//	jsonTableOp    jsontable.go     JSON_TABLE
//	stepwiseOp     stepwise.go      projection with side effects
//	grandTotalOp   grandtotal.go    the totals of grouping sets over an empty input
//
// An apply memoizes its results (rule subquery_cache): a subquery that is not volatile runs once for identical outer values.
//
//	Apply(a, subquery(a.x))  =>  Apply(a, Cache[a.x](subquery(a.x)))
//
// Several operators adapt at run time if an estimate was wrong. Index joins fall back to a scan, and broadcast joins and exchanges
// to a join in the gateway. A build side that outgrows the probe side changes roles with it (role_reversal.go).
//
// # Errors of subqueries
//
// A subquery in a branch of a CASE must not fail the statement unless a row reaches that branch. Its error is therefore deferred
// until an expression reads the result (deferred_errors.go). If the optimizer has turned such a subquery into a join, the query has
// a second, row-by-row plan (fallback.go).
//
// # Shortcuts and EXPLAIN
//
// [Query.Point], [Query.Records] and [Query.Stored] let the session answer reads by primary key without opening operators.
// explain.go renders TiDB's tabular EXPLAIN, explaintree.go the TREE and TIDB_JSON formats, and explainmysql.go MySQL's JSON.
package exec
