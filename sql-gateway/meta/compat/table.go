package compat

// The table of differences. A row has its subject, the behaviour of None and that of MySQL, in Markdown: `make reference` writes
// them to docs/reference/mysql-mode.md. Its name states the behaviour of MySQL.
var (
	ReportsVersion84 = defaults.row("version in the handshake, `VERSION()` and `@@version`",
		"`8.0.11-Scree-v...`", "`8.4.0-Scree-v...`")
	LimitsComments  = defaults.row("`/*!NNNNN ... */` is executed up to", "9.7.0", "8.4.0")
	LocksRanges     = defaults.row("[range locks](../guides/locking.md), from cluster version 0.7", "off", "on")
	ExplainsAsMySQL = defaults.row("`EXPLAIN`", "TiDB's columns", "MySQL's columns")
	AnalyzesAsTree  = defaults.row("`EXPLAIN ANALYZE`", "TiDB's columns", "a tree in one column")

	IgnoresCase = collations.row("default collations",
		"`utf8mb4_bin`, `latin1_bin`, ...", "`utf8mb4_0900_ai_ci`, `latin1_swedish_ci`, ...")
	// The next two rows follow from IgnoresCase.
	_ = collations.row("collation of `CONVERT(s USING utf8mb4)` and `_utf8mb4'a'`", "the connection's", "the default")
	_ = collations.row("collation of `USER()`, `UUID()` and system variables", "the connection's", "`utf8mb3_general_ci`")

	CollatesVariables = collations.row("collation of a new routine's `CHARACTER SET` variable", "binary", "MySQL's default")
	CollatesCopies    = collations.row("collation of a new column that copies text of a system table", "the source's",
		"the default, unless the source's is binary")
	CollatesConditions = collations.row("text of `SIGNAL` and `GET DIAGNOSTICS`", "has the connection's collation", "`utf8mb3`")
	KeepsFileCharset   = collations.row("character set of a variable of `LOAD DATA ... CHARACTER SET`", "`utf8mb4`", "the file's")
	FoldsAccents       = collations.row("`@é` and `@e`", "two variables", "one variable")
	PinsCollation      = collations.row("collation of a prepared statement's parameters after `SET NAMES`",
		"the new one", "that of its preparation")
	ExactSystemText = collations.row("`table_type = 'view'` in `information_schema`, or `user = 'ROOT'` in `mysql.user`",
		"ignores case", "distinguishes it")
	RecodesBinaryNames = collations.row("text of results, of `INSERT ... VALUES` and of variables under `SET NAMES binary`",
		"UTF-8, so [binary dumps need a step](../operating/upgrade.md#binary-dumps)", "in its own character set")
	RecodesDefinitions = collations.row("bytes as a text column's default or element", "UTF-8", "in the column's character set")
	RecodesOperands    = collations.row("text beside bytes in `GROUP_CONCAT` and `MATCH`", "UTF-8", "in its own character set")
	RefusesUndecodable = collations.row("non-ASCII statement if one of `character_set_client` and `character_set_connection` is "+
		"`binary`, and the other is not UTF-8", "runs", "error 1235")

	HidesWidths = definitions.row("types in `SHOW` and `information_schema`",
		"`int(11)`, `year(4)`", "`int`, `year`; `tinyint(1)` and `ZEROFILL` keep their width")
	OmitsClustered      = definitions.row("`SHOW INDEX`", "also has `Clustered`", "MySQL's 15 columns")
	ShowsStorageOptions = definitions.row("`ROW_FORMAT` and InnoDB's other options", "not reported; the format is `Compact`",
		"as declared, except `PACK_KEYS`, `STATS_PERSISTENT`, `COMPRESSION` and values that InnoDB lacks, such as "+
			"`ROW_FORMAT=FIXED` or `KEY_BLOCK_SIZE=3`; the default is `Dynamic`")
	SpellsUTF8MB3         = definitions.row("the three-byte character set", "`utf8`, `utf8_bin`", "`utf8mb3`, `utf8mb3_bin`")
	PrintsCharsetsAsMySQL = definitions.row("`CHARACTER SET` and `COLLATE` in `SHOW CREATE`", "as in TiDB", "as in MySQL")
	SpellsReplica         = definitions.row("events of a replica",
		"`DISABLE ON SLAVE`, `SLAVESIDE_DISABLED`", "`DISABLE ON REPLICA`, `REPLICA_SIDE_DISABLED`")

	LoadsAtomically = statements.row("rows that a failed `LOAD DATA` leaves in autocommit", "those of earlier batches", "none")
	LoadsStrictly   = statements.row("invalid value in a strict `LOAD DATA LOCAL ... REPLACE`, or in a strict load's `SET` clause",
		"a warning", "an error")
	LoadsValidText  = statements.row("invalid UTF-8 for a text column in a lenient `LOAD DATA`", "a warning", "error 1300")
	AssignsStrictly = statements.row("`RETURN '12,50' * 2` or such an assignment in a strict routine", "a warning", "error 1292")
	AssignsInOrder  = statements.row("`WHERE (@n := @n + 1) <= 2 AND v < 50` on one table counts",
		"the rows with `v < 50`", "all rows, unless an index finds those")
	RefusesEarlySubqueries = statements.row("subquery that [runs first](limitations.md) and reads what its statement assigns",
		"a warning", "error 1235")
	GuardsPrimaryKeySetting = statements.row("setting `sql_require_primary_key` requires `SESSION_VARIABLES_ADMIN`",
		"while it is on globally", "always")

	DeclaresResults = types.row("types of computed text and variables in results and `CREATE TABLE ... SELECT`; the column that "+
		"this makes of `(SELECT tiny FROM t)`", "follow the value; `TINYINT`", "follow the greatest possible length; `INT`")
	DeclaresSeeds = types.row("copy of a string or decimal column of a recursive CTE",
		"has room for longer values", "has the seed's type")
	WidensParameters = types.row("types of `ROUND(?)`, `UNIX_TIMESTAMP(?)`, `SUM(?)` and `STR_TO_DATE(s, ?)`",
		"as for a literal", "`DECIMAL`, `DECIMAL`, `DOUBLE` and `DATETIME`")
	PadsParameters = types.row("fraction digits of `price * ?` and `ROUND(price, ?)`",
		"as for a literal", "30, and those of `price`")
	PadsTimes        = types.row("fraction digits of a `TIME` or `DATETIME` parameter as text", "as for a literal", "6")
	ForwardsText     = types.row("parameter of bytes without control characters in a select list", "bytes", "text")
	ReadsBitsAsBytes = types.row("string parameter of a bit operation without another operand, as in `~?`", "a number", "bytes")
	CoalescesNotNull = types.row("`COALESCE(a, 0)` in a result or a new table", "may be NULL", "is `NOT NULL`")
	ReturnsText      = types.row("`NULLIF` of a date or time, and `QUOTE` of bytes", "keep the type", "are text")

	PlainYears        = results.row("a `YEAR` variable of 2024 equals 24", "yes", "no")
	PrefersLast       = results.row("`GREATEST('a', 'A')` if they are equal", "the first", "the last")
	ExactJSONQuotient = results.row("`JSON_ARRAY(10 / 3)`", "`[3.3333]`", "`[3.333333333]`")
	MediumBlobsInJSON = results.row("type that JSON records for a variable of bytes, and for computed bytes of 64 KiB to 16 MiB",
		"that of the value", "`MEDIUMBLOB`")
	ConvertsJSONBounds   = results.row("JSON in `BETWEEN`", "is compared as JSON", "is a number beside one, and otherwise text")
	OmitsReferenceSystem = results.row("`CAST(geometry AS JSON)`", "names the reference system in `crs`", "omits it")
	SubtractsLikeDates   = results.row("`TIMEDIFF` of a `DATETIME` and a `DATE`", "the difference", "NULL")
	ReadsNumbersAsDates  = results.row("number beside a date in `TIMEDIFF`; numeric parameter of `HOUR` or beside a `DATETIME`",
		"is converted as elsewhere", "is a date if it spells one")
	ComparesTimeOfDay = results.row("a `TIME` column beside a `TIMESTAMP` literal",
		"is a time of today", "is compared with the literal's time of day")
	ComparesTimeAsText = results.row("a `TIME` beside text, except a column beside a constant time", "is a time", "is text")
	FindsInDefinition  = results.row("`FIND_IN_SET` in a `SET` column counts members of", "the value", "the definition")
	PadsByCollation    = results.row("`WEIGHT_STRING(s AS CHAR(n))` pads with spaces",
		"always", "in `PAD SPACE` collations; `AS BINARY(n)` pads with zeros")
	RoundsTemptables = results.row("a quotient in a `TEMPTABLE` view", "keeps its hidden digits", "loses them")
)

var (
	defaults    = &Group{Title: "Defaults"}
	collations  = &Group{Title: "Character sets and collations"}
	definitions = &Group{Title: "Definitions"}
	statements  = &Group{Title: "Statements"}
	types       = &Group{Title: "Types of expressions"}
	results     = &Group{Title: "Results of expressions"}

	// Table has all differences, in the order of the manual.
	Table = []*Group{defaults, collations, definitions, statements, types, results}
)

// Difference is a row of the table.
type Difference struct{ Subject, None, MySQL string }

// Group is a section of the table.
type Group struct {
	Title string
	Rows  []*Difference
}

func (g *Group) row(subject, none, mysql string) *Difference {
	d := &Difference{subject, none, mysql}
	g.Rows = append(g.Rows, d)
	return d
}

// Has reports whether the mode behaves as the name of a difference says. MySQL has all differences, and None has none.
func (m Mode) Has(*Difference) bool { return m == MySQL }
