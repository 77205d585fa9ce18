package optimization

// Optimizer rules. docs/reference/optimizations.md describes each.
var (
	// Subqueries and common table expressions.

	Decorrelation        = rule("decorrelation")
	SubqueryUnnesting    = rule("subquery_unnesting")
	SubqueryCache        = rule("subquery_cache")
	BatchedKeyAccess     = rule("batched_key_access")
	JSONTableUnnesting   = rule("json_table_unnesting")
	CTEPredicatePushdown = rule("cte_predicate_pushdown")
	CTEColumnPruning     = rule("cte_column_pruning")
	RecursiveStepReuse   = rule("recursive_step_reuse")

	// Predicates and projections.

	PredicatePushdown         = rule("predicate_pushdown")
	PredicateBelowAggregation = rule("predicate_below_aggregation")
	PredicateBelowWindow      = rule("predicate_below_window")
	PredicateBelowUnion       = rule("predicate_below_union")
	DisjunctionFactoring      = rule("disjunction_factoring")
	ImpliedPredicates         = rule("implied_predicates")
	TransitivePredicates      = rule("transitive_predicates")
	ColumnPruning             = rule("column_pruning")
	ProjectionMerge           = rule("projection_merge")
	LateProjection            = rule("late_projection")
	EarlyProjection           = rule("early_projection")
	FunctionInlining          = rule("function_inlining")

	// Joins.

	JoinReorder             = rule("join_reorder")
	JoinSampling            = rule("join_sampling")
	AdaptiveReoptimization  = rule("adaptive_reoptimization")
	RoleReversal            = rule("role_reversal")
	OuterJoinSimplification = rule("outer_join_simplification")
	OuterToAntiJoin         = rule("outer_to_anti_join")
	SemiToInnerJoin         = rule("semi_to_inner_join")
	SemiJoinPushdown        = rule("semi_join_pushdown")
	SemiJoinDeduplication   = rule("semi_join_deduplication")
	SemiJoinReduction       = rule("semi_join_reduction")
	JoinBelowUnion          = rule("join_below_union")
	HashJoin                = rule("hash_join")
	IndexJoin               = rule("index_join")
	BatchedJoin             = rule("batched_join")
	FirstRowsJoin           = rule("first_rows_join")
	JoinPredicatePushdown   = rule("join_predicate_pushdown")
	BroadcastJoin           = rule("broadcast_join")
	RangeBroadcast          = rule("range_broadcast")
	ExchangeJoin            = rule("exchange_join")
	RuntimeFilter           = rule("runtime_filter")

	// Aggregations and windows.

	MaterializedViewRewrite     = rule("materialized_view_rewrite")
	MaterializedViewCache       = rule("materialized_view_cache")
	AggregationElimination      = rule("aggregation_elimination")
	DistinctElimination         = rule("distinct_elimination")
	GroupKeyElimination         = rule("group_key_elimination")
	GroupKeyDeferral            = rule("group_key_deferral")
	GroupKeyEncoding            = rule("group_key_encoding")
	EagerAggregation            = rule("eager_aggregation")
	PreAggregation              = rule("pre_aggregation")
	DistinctAggregateSplit      = rule("distinct_aggregate_split")
	DistinctAggregateToGrouping = rule("distinct_aggregate_to_grouping")
	DistinctBitmaps             = rule("distinct_bitmaps")
	SumFactoring                = rule("sum_factoring")
	VarianceDecomposition       = rule("variance_decomposition")
	AggregationPushdown         = rule("aggregation_pushdown")
	AggregationBelowUnion       = rule("aggregation_below_union")
	ExchangeAggregation         = rule("exchange_aggregation")
	HavingPushdown              = rule("having_pushdown")
	RollupPreAggregation        = rule("rollup_pre_aggregation")
	RollupCascade               = rule("rollup_cascade")
	HashWindow                  = rule("hash_window")
	WindowTopN                  = rule("window_top_n")

	// Access paths, order and limits.

	IndexAccess        = rule("index_access")
	RangeUnion         = rule("range_union")
	IndexMerge         = rule("index_merge")
	StoreLookup        = rule("store_lookup")
	PartitionPruning   = rule("partition_pruning")
	NamePruning        = rule("name_pruning")
	SortElimination    = rule("sort_elimination")
	PartialSort        = rule("partial_sort")
	OrderedInList      = rule("ordered_in_list")
	MinMaxToTopN       = rule("min_max_to_top_n")
	LooseIndexScan     = rule("loose_index_scan")
	OrderedAggregation = rule("ordered_aggregation")
	SkipScan           = rule("skip_scan")
	LateRowLookup      = rule("late_row_lookup")
	VectorIndex        = rule("vector_index")
	SpatialIndex       = rule("spatial_index")
	LimitPushdown      = rule("limit_pushdown")
	TopNPushdown       = rule("top_n_pushdown")
	TopNBelowJoin      = rule("top_n_below_join")
	OwnWritesPushdown  = rule("own_writes_pushdown")
	OwnWritesPaging    = rule("own_writes_paging")

	// Execution of small statements.

	DirectRecordKeys = rule("direct_record_keys")
	WorkspaceReuse   = rule("workspace_reuse")
	OperatorReuse    = rule("operator_reuse")

	// Exchanges between stores.

	ExchangeStages        = rule("exchange_stages")
	ExchangeRuntimeFilter = rule("exchange_runtime_filter")
	ExchangeElimination   = rule("exchange_elimination")
	RangeExchange         = rule("range_exchange")
	ExchangeWindow        = rule("exchange_window")
	ExchangeSort          = rule("exchange_sort")
	ExchangePercentile    = rule("exchange_percentile")

	// Transactions.

	PiggybackedTimestamps   = rule("piggybacked_timestamps")
	DeferredSnapshot        = rule("deferred_snapshot")
	LocalReads              = rule("local_reads")
	FollowerAcknowledgement = rule("follower_acknowledgement")
	MultiRegionCommit       = rule("multi_region_commit")
	OnePhaseValidation      = rule("one_phase_validation")
	WritePrepared           = rule("write_prepared")
)

// nextRule is the ID of the next rule that is declared.
var nextRule = firstRule

// rule declares the next rule. Its ID depends on the order of declaration, and never leaves the process.
func rule(name string) ID {
	nextRule++
	return declare(nextRule-1, name)
}

// InTransactionClient reports whether the transaction client applies the optimization. It counts that in its metrics, and does not
// call [ID.Applied].
func (id ID) InTransactionClient() bool { return id >= PiggybackedTimestamps && id <= WritePrepared }
