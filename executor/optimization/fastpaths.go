package optimization

// Executor fast paths. An ID is a bit of the DAG request's flags, so it is never renumbered or reused.
// docs/reference/optimizations.md describes each.
const (
	// Scans.

	ColumnarReplica ID = iota
	ZoneMaps
	ZoneMapMinMax
	TopNBlockSkipping
	ParallelScan
	EncodedExecution
	LateMaterialization
	BatchCoalescing

	// Aggregations and joins.

	PackedKeys
	DirectIndexing
	RunAggregation
	PartialAggregationBypass
	ParallelAggregation
	ParallelJoin
	RangeJoin

	// Sorts and windows.

	TopNThreshold
	SortKeyPacking
	ParallelSort
	IncrementalWindow
	ParallelWindow

	// Expressions.

	SelectionKernels
	DictionaryEvaluation
	BranchFreeEvaluation
	Memoization
	NarrowDecimals
	InListHashing
	PatternSpecialization

	// Aggregations.
	SingletonBypass

	// Joins.
	NullAwareIndex
)

var fastPathNames = [SizeThresholds]string{
	ColumnarReplica:          "columnar_replica",
	ZoneMaps:                 "zone_maps",
	ZoneMapMinMax:            "zone_map_min_max",
	TopNBlockSkipping:        "top_n_block_skipping",
	ParallelScan:             "parallel_scan",
	EncodedExecution:         "encoded_execution",
	LateMaterialization:      "late_materialization",
	BatchCoalescing:          "batch_coalescing",
	PackedKeys:               "packed_keys",
	DirectIndexing:           "direct_indexing",
	RunAggregation:           "run_aggregation",
	PartialAggregationBypass: "partial_aggregation_bypass",
	ParallelAggregation:      "parallel_aggregation",
	ParallelJoin:             "parallel_join",
	RangeJoin:                "range_join",
	TopNThreshold:            "top_n_threshold",
	SortKeyPacking:           "sort_key_packing",
	ParallelSort:             "parallel_sort",
	IncrementalWindow:        "incremental_window",
	ParallelWindow:           "parallel_window",
	SelectionKernels:         "selection_kernels",
	DictionaryEvaluation:     "dictionary_evaluation",
	BranchFreeEvaluation:     "branch_free_evaluation",
	Memoization:              "memoization",
	NarrowDecimals:           "narrow_decimals",
	InListHashing:            "in_list_hashing",
	PatternSpecialization:    "pattern_specialization",
	SingletonBypass:          "singleton_bypass",
	NullAwareIndex:           "null_aware_index",
}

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
