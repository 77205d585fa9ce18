package optimization

// Optimizer rules. docs/reference/optimizations.md describes each.
const (
	// Subqueries and common table expressions.

	Decorrelation = firstRule + iota
	SubqueryUnnesting
	SubqueryCache
	BatchedKeyAccess
	JSONTableUnnesting
	CTEPredicatePushdown
	CTEColumnPruning
	RecursiveStepReuse

	// Predicates and projections.

	PredicatePushdown
	PredicateBelowAggregation
	PredicateBelowWindow
	PredicateBelowUnion
	DisjunctionFactoring
	ImpliedPredicates
	TransitivePredicates
	ColumnPruning
	ProjectionMerge
	LateProjection
	EarlyProjection
	FunctionInlining

	// Joins.

	JoinReorder
	JoinSampling
	AdaptiveReoptimization
	RoleReversal
	OuterJoinSimplification
	OuterToAntiJoin
	SemiToInnerJoin
	SemiJoinPushdown
	SemiJoinDeduplication
	SemiJoinReduction
	JoinBelowUnion
	HashJoin
	IndexJoin
	BatchedJoin
	FirstRowsJoin
	JoinPredicatePushdown
	BroadcastJoin
	RangeBroadcast
	ExchangeJoin
	RuntimeFilter

	// Aggregations and windows.

	MaterializedViewRewrite
	MaterializedViewCache
	AggregationElimination
	DistinctElimination
	GroupKeyElimination
	GroupKeyDeferral
	GroupKeyEncoding
	EagerAggregation
	PreAggregation
	DistinctAggregateSplit
	DistinctAggregateToGrouping
	DistinctBitmaps
	SumFactoring
	VarianceDecomposition
	AggregationPushdown
	AggregationBelowUnion
	ExchangeAggregation
	HavingPushdown
	RollupPreAggregation
	RollupCascade
	HashWindow
	WindowTopN

	// Access paths, order and limits.

	IndexAccess
	RangeUnion
	IndexMerge
	StoreLookup
	PartitionPruning
	NamePruning
	SortElimination
	PartialSort
	OrderedInList
	MinMaxToTopN
	LooseIndexScan
	OrderedAggregation
	SkipScan
	LateRowLookup
	VectorIndex
	SpatialIndex
	LimitPushdown
	TopNPushdown
	TopNBelowJoin
	OwnWritesPushdown
	OwnWritesPaging

	// Execution of small statements.

	DirectRecordKeys
	WorkspaceReuse
	OperatorReuse

	// Exchanges between stores.

	ExchangeStages
	ExchangeRuntimeFilter
	ExchangeElimination
	RangeExchange
	ExchangeWindow
	ExchangeSort
	ExchangePercentile

	// Transactions.

	PiggybackedTimestamps
	DeferredSnapshot
	LocalReads
	FollowerAcknowledgement
	MultiRegionCommit
	OnePhaseValidation
	WritePrepared
)

var ruleNames = [...]string{
	Decorrelation:               "decorrelation",
	SubqueryUnnesting:           "subquery_unnesting",
	SubqueryCache:               "subquery_cache",
	BatchedKeyAccess:            "batched_key_access",
	JSONTableUnnesting:          "json_table_unnesting",
	CTEPredicatePushdown:        "cte_predicate_pushdown",
	CTEColumnPruning:            "cte_column_pruning",
	RecursiveStepReuse:          "recursive_step_reuse",
	PredicatePushdown:           "predicate_pushdown",
	PredicateBelowAggregation:   "predicate_below_aggregation",
	PredicateBelowWindow:        "predicate_below_window",
	PredicateBelowUnion:         "predicate_below_union",
	DisjunctionFactoring:        "disjunction_factoring",
	ImpliedPredicates:           "implied_predicates",
	TransitivePredicates:        "transitive_predicates",
	ColumnPruning:               "column_pruning",
	ProjectionMerge:             "projection_merge",
	LateProjection:              "late_projection",
	EarlyProjection:             "early_projection",
	FunctionInlining:            "function_inlining",
	JoinReorder:                 "join_reorder",
	JoinSampling:                "join_sampling",
	AdaptiveReoptimization:      "adaptive_reoptimization",
	RoleReversal:                "role_reversal",
	OuterJoinSimplification:     "outer_join_simplification",
	OuterToAntiJoin:             "outer_to_anti_join",
	SemiToInnerJoin:             "semi_to_inner_join",
	SemiJoinPushdown:            "semi_join_pushdown",
	SemiJoinDeduplication:       "semi_join_deduplication",
	SemiJoinReduction:           "semi_join_reduction",
	JoinBelowUnion:              "join_below_union",
	HashJoin:                    "hash_join",
	IndexJoin:                   "index_join",
	BatchedJoin:                 "batched_join",
	FirstRowsJoin:               "first_rows_join",
	JoinPredicatePushdown:       "join_predicate_pushdown",
	BroadcastJoin:               "broadcast_join",
	RangeBroadcast:              "range_broadcast",
	ExchangeJoin:                "exchange_join",
	RuntimeFilter:               "runtime_filter",
	AggregationElimination:      "aggregation_elimination",
	DistinctElimination:         "distinct_elimination",
	GroupKeyElimination:         "group_key_elimination",
	GroupKeyDeferral:            "group_key_deferral",
	GroupKeyEncoding:            "group_key_encoding",
	MaterializedViewRewrite:     "materialized_view_rewrite",
	MaterializedViewCache:       "materialized_view_cache",
	EagerAggregation:            "eager_aggregation",
	PreAggregation:              "pre_aggregation",
	DistinctAggregateSplit:      "distinct_aggregate_split",
	DistinctAggregateToGrouping: "distinct_aggregate_to_grouping",
	DistinctBitmaps:             "distinct_bitmaps",
	SumFactoring:                "sum_factoring",
	VarianceDecomposition:       "variance_decomposition",
	AggregationPushdown:         "aggregation_pushdown",
	AggregationBelowUnion:       "aggregation_below_union",
	ExchangeAggregation:         "exchange_aggregation",
	HavingPushdown:              "having_pushdown",
	RollupPreAggregation:        "rollup_pre_aggregation",
	RollupCascade:               "rollup_cascade",
	HashWindow:                  "hash_window",
	WindowTopN:                  "window_top_n",
	IndexAccess:                 "index_access",
	RangeUnion:                  "range_union",
	IndexMerge:                  "index_merge",
	StoreLookup:                 "store_lookup",
	PartitionPruning:            "partition_pruning",
	NamePruning:                 "name_pruning",
	SortElimination:             "sort_elimination",
	PartialSort:                 "partial_sort",
	OrderedInList:               "ordered_in_list",
	MinMaxToTopN:                "min_max_to_top_n",
	LooseIndexScan:              "loose_index_scan",
	OrderedAggregation:          "ordered_aggregation",
	SkipScan:                    "skip_scan",
	LateRowLookup:               "late_row_lookup",
	VectorIndex:                 "vector_index",
	SpatialIndex:                "spatial_index",
	LimitPushdown:               "limit_pushdown",
	TopNPushdown:                "top_n_pushdown",
	TopNBelowJoin:               "top_n_below_join",
	OwnWritesPushdown:           "own_writes_pushdown",
	OwnWritesPaging:             "own_writes_paging",
	DirectRecordKeys:            "direct_record_keys",
	WorkspaceReuse:              "workspace_reuse",
	OperatorReuse:               "operator_reuse",
	ExchangeStages:              "exchange_stages",
	ExchangeRuntimeFilter:       "exchange_runtime_filter",
	ExchangeElimination:         "exchange_elimination",
	RangeExchange:               "range_exchange",
	ExchangeWindow:              "exchange_window",
	ExchangeSort:                "exchange_sort",
	ExchangePercentile:          "exchange_percentile",
	PiggybackedTimestamps:       "piggybacked_timestamps",
	DeferredSnapshot:            "deferred_snapshot",
	LocalReads:                  "local_reads",
	FollowerAcknowledgement:     "follower_acknowledgement",
	MultiRegionCommit:           "multi_region_commit",
	OnePhaseValidation:          "one_phase_validation",
	WritePrepared:               "write_prepared",
}

// InTransactionClient reports whether the transaction client applies the optimization. It counts that in its metrics, and does not
// call [ID.Applied].
func (id ID) InTransactionClient() bool { return id >= PiggybackedTimestamps && id <= WritePrepared }
