package optimization

// Executor fast paths. An ID is a bit of the DAG request's flags, so it is never renumbered or reused.
// docs/reference/optimizations.md describes each.
var (
	// Scans.

	ColumnarReplica     = declare(0, "columnar_replica")
	ZoneMaps            = declare(1, "zone_maps")
	ZoneMapMinMax       = declare(2, "zone_map_min_max")
	TopNBlockSkipping   = declare(3, "top_n_block_skipping")
	ParallelScan        = declare(4, "parallel_scan")
	EncodedExecution    = declare(5, "encoded_execution")
	LateMaterialization = declare(6, "late_materialization")
	BatchCoalescing     = declare(7, "batch_coalescing")

	// Aggregations and joins.

	PackedKeys               = declare(8, "packed_keys")
	DirectIndexing           = declare(9, "direct_indexing")
	RunAggregation           = declare(10, "run_aggregation")
	PartialAggregationBypass = declare(11, "partial_aggregation_bypass")
	ParallelAggregation      = declare(12, "parallel_aggregation")
	ParallelJoin             = declare(13, "parallel_join")
	RangeJoin                = declare(14, "range_join")

	// Sorts and windows.

	TopNThreshold     = declare(15, "top_n_threshold")
	SortKeyPacking    = declare(16, "sort_key_packing")
	ParallelSort      = declare(17, "parallel_sort")
	IncrementalWindow = declare(18, "incremental_window")
	ParallelWindow    = declare(19, "parallel_window")

	// Expressions.

	SelectionKernels      = declare(20, "selection_kernels")
	DictionaryEvaluation  = declare(21, "dictionary_evaluation")
	BranchFreeEvaluation  = declare(22, "branch_free_evaluation")
	Memoization           = declare(23, "memoization")
	NarrowDecimals        = declare(24, "narrow_decimals")
	InListHashing         = declare(25, "in_list_hashing")
	PatternSpecialization = declare(26, "pattern_specialization")

	// Aggregations.
	SingletonBypass = declare(27, "singleton_bypass")

	// Joins.
	NullAwareIndex = declare(28, "null_aware_index")
)

// Usage records the fast paths that one operator or expression has applied. It serves fast paths that depend on the data and
// are chosen batch by batch. It is not safe for concurrent use.
type Usage uint32

// Record calls [ID.Applied] the first time it is called with the fast path id.
func (u *Usage) Record(id ID) {
	if *u&(1<<id) == 0 {
		*u |= 1 << id
		id.Applied()
	}
}
