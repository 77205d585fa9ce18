package feature

// The table of features. Each row has the cluster version from which all processes support the feature, and its name. Names are
// shown to operators, and those of table properties are stored, so a released row never changes. All rows are above Floor.
var (
	CurrentRules      = since(9, "current rules for the expressions and collations of tables")
	DefaultCollations = since(9, "a change of the default collations")
	ClosedPorts       = since(9, "ports that are closed by default")
	LowDiskSpace      = since(9, "space for deletions that the binary log cannot use")
)
