// Package physical converts an optimized logical plan into a physical plan. It chooses the algorithm of each operator, and whether
// the operator runs in the gateway or in the stores. Package exec runs the result.
//
// A [Planner] serves one statement on one goroutine. [Planner.Plan] works bottom-up, and makes each choice locally from the
// estimates of package cost. Physical operators address their input columns by position; [Planner.Arrange] establishes a given
// column order. A finished plan is immutable, so that executions can share it.
//
// # Gateway and stores
//
// A [Reader] is the boundary. The operators below it form its pushed plan, which the stores run as a coprocessor request for each
// region. All other operators run in the gateway, which EXPLAIN calls the root task. Pushing an operator down means moving it below
// the reader. Volatile expressions are not pushed into joins, aggregations or sorts.
//
// Plans are written in the notation of package rewrite. Each rule has a name in package optimization, by which a session can
// disable it. The rules in the following files are described there:
//
//	aggregation_below_union.go  aggregation_below_union
//	batched_join.go             batched_join
//	batched_key_access.go       batched_key_access
//	exchange_aggregation.go     exchange_aggregation, exchange_elimination, exchange_percentile
//	exchange_join.go            exchange_join, exchange_runtime_filter, range_exchange
//	exchange_sort.go            exchange_sort
//	exchange_window.go          exchange_window
//	having_pushdown.go          having_pushdown
//	late_row_lookup.go          late_row_lookup
//	loose_index_scan.go         loose_index_scan
//	min_max_to_top_n.go         min_max_to_top_n
//	order.go                    sort_elimination, late_projection, top_n_below_join
//	ordered_aggregation.go      ordered_aggregation
//	partial_order.go            ordered_in_list, partial_sort
//	skip_scan.go                skip_scan
//	vector_index.go             vector_index
//
// # Table access (read.go)
//
// Package access chooses the path. A table scan or a covering index scan is one Reader. Any other index needs a [Lookup], which
// reads handles from the index and then the rows by handle.
//
// # Joins (join.go, broadcast.go, keyfilter.go)
//
// A hash join (hash_join) uses the equalities between its sides as keys, and builds its hash table from the smaller side. An index
// join (index_join) applies if the equalities cover a key prefix of one table and the other side has few rows.
//
//	Join[a.x = b.id](a, Reader(Scan(b)))  =>  IndexJoin(a, Reader(Scan[id IN the values of a.x](b)))
//
// A broadcast join (broadcast_join) sends a small build side to the stores. The probe side must be a large, unordered reader
// without aggregation or limit, and the join must not output unmatched build rows.
//
//	Join(Reader(Scan(large)), small)  =>  Reader(Join(Scan(large), Broadcast(small)))
//
// A runtime filter (runtime_filter, [KeyFilter]) restricts a scan on the probe side to the keys of the build side. The keys must be
// integer or time columns that are expected to reject most rows, and the join must not output unmatched probe rows.
//
//	Join[a.x = b.x](Reader(Scan(a)), b)  =>  Join[a.x = b.x](Reader(Select[x IN the values of b.x](Scan(a))), b)
//
// # Aggregations and windows (aggregate.go, rollup.go, window.go)
//
// Two-phase aggregation (aggregation_pushdown) applies to decomposable, non-DISTINCT functions over a reader, if the partial
// aggregation of a region reduces its rows.
//
//	Aggregate(Reader(t))  =>  FinalAggregate(Reader(PartialAggregate(t)))
//
// If all functions are DISTINCT over the same arguments, a first aggregation removes the duplicates
// (distinct_aggregate_to_grouping).
//
//	Aggregate[k; COUNT(DISTINCT x)](t)  =>  Aggregate[k; COUNT(x)](Aggregate[k, x;](t))
//
// Grouping sets with decomposable, non-DISTINCT functions are pre-aggregated by all keys (rollup_pre_aggregation). If each set is a
// subset of the previous one and the groups shrink, Expand computes each level from the previous level (rollup_cascade).
//
//	Aggregate(Expand[ROLLUP(a, b)](t))  =>  FinalAggregate(Expand[ROLLUP(a, b)](PartialAggregate[a, b](t)))
//	Expand: t by (a, b), (a) and ()     =>  Expand: t by (a, b), that result by (a), that result by ()
//
// A hash window (hash_window) needs no sort. The window must have partition keys but no order or frame, and only functions that do
// not depend on the row order.
//
//	Window[SUM(x) OVER (PARTITION BY k)](Sort[k](t))  =>  Window[SUM(x) OVER (PARTITION BY k), unsorted](t)
//
// # Exchanges (distribute.go)
//
// [Planner.Distribute] is a second pass over the finished plan. It moves joins, aggregations, windows and sorts into stages of
// tasks in the stores, which receive their rows through an [Exchange]. The rows of a stage can be exchanged again, or joined with a
// broadcast (exchange_stages). Selections, projections, top-Ns and limits follow their input into a stage.
//
// # Limits (node.go, partition_top_n.go)
//
// A limit (limit_pushdown) or a top-N of at most 65,536 rows (top_n_pushdown) is copied into a reader that does not return partial
// aggregates. The gateway applies it again to the combined results of the regions.
//
//	Limit[10](Reader(t))    =>  Limit[10](Reader(Limit[10](t)))
//	TopN[x, 10](Reader(t))  =>  TopN[x, 10](Reader(TopN[x, 10](t)))
//
// A plan that is cheap only if its limit ends it early runs with a budget; see [FirstRows].
package physical
