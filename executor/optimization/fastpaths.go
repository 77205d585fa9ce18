package optimization

// Executor fast paths. An ID is a bit of the DAG request's flags, so it is never renumbered or reused.
var fastPathNames = [SizeThresholds]string{}
