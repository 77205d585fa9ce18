package feature

// The table of features. Each row has the cluster version from which all processes support the feature, and its name. Names are
// shown to operators, and those of table properties are stored, so a released row never changes. It is deleted when
// Floor reaches it.
var (
	PlacementPolicies = since(3, "placement policies")

	MySQLCompatibility = since(6, "MySQL compatibility")

	RangeLocks = since(7, "range locks")

	HiddenExtensions = since(8, "extensions in comments in SHOW CREATE")

	CurrentRules      = since(9, "current rules for the expressions and collations of tables")
	DefaultCollations = since(9, "a change of the default collations")
)
