package contexts

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// sqlContext is a way to run a statement that must not change its result.
type sqlContext struct {
	name  string
	stage stage
	// apply rewrites a trial. It returns false if the context is not defined for it.
	apply func(*trial) bool
	// refusals are the errors that the context may raise where the plain statement succeeds.
	refusals []refusal
	// share is the least percentage of statements on which the context must run. Zero stands for 50.
	share int
	// costly contexts commit changes or definitions, and are sampled less often.
	costly bool
	// generatedOnly contexts need a change, or find table references and literals by regular expressions.
	generatedOnly bool
}

// stage orders the contexts of a pair. Those of the stage rewriting nest in either order, and other stages admit one context.
type stage int

const (
	rewriting stage = iota
	consuming
	isolating
	reading
	routing
	sending
)

// refusal is an error that a context is documented to raise.
type refusal struct{ message, reason string }

var contexts = []sqlContext{
	{name: "FOR UPDATE", apply: locking("FOR UPDATE"), refusals: unlockable},
	{name: "FOR SHARE", apply: locking("FOR SHARE"), refusals: unlockable},
	{name: "SKIP LOCKED", apply: locking("FOR UPDATE SKIP LOCKED"), refusals: unlockable},
	{name: "NOWAIT", apply: locking("FOR UPDATE NOWAIT"), refusals: unlockable},
	{name: "derived table", apply: derivedTable},
	{name: "CTE", apply: commonTable},
	{name: "CTE with two references", apply: sharedCommonTable},
	{name: "view", apply: view("VIEW"), costly: true},
	{name: "view from another time zone", apply: inOtherZone(view("VIEW")), costly: true},
	{name: "views of the tables", apply: viewsOfTables, generatedOnly: true},
	{name: "materialized view", apply: view(materialized), refusals: unmaterializable, share: 10, costly: true},
	{name: "materialized view after changes", apply: maintainedView, refusals: unmaterializable, share: 5, costly: true},
	{name: "materialized view from another time zone", apply: foreignMaterializedView, refusals: unmaterializable, share: 5,
		costly: true},
	{name: "rewrite to a materialized view", apply: rewriteToView, refusals: unmaterializable, share: 5, costly: true},

	{name: "cursor", stage: consuming, apply: cursor, costly: true},
	{name: "INSERT SELECT", stage: consuming, apply: insertSelect},
	{name: "CREATE TABLE SELECT", stage: consuming, apply: createTableSelect, costly: true},
	{name: "change in a procedure", stage: consuming, apply: changeInProcedure, share: 2, generatedOnly: true},

	{name: "READ UNCOMMITTED", stage: isolating, apply: transaction("PESSIMISTIC", "READ-UNCOMMITTED")},
	{name: "READ COMMITTED", stage: isolating, apply: transaction("PESSIMISTIC", "READ-COMMITTED")},
	{name: "REPEATABLE READ", stage: isolating, apply: transaction("PESSIMISTIC", "REPEATABLE-READ")},
	{name: "SERIALIZABLE", stage: isolating, apply: transaction("PESSIMISTIC", "SERIALIZABLE")},
	{name: "optimistic READ COMMITTED", stage: isolating, apply: transaction("OPTIMISTIC", "READ-COMMITTED")},
	{name: "optimistic REPEATABLE READ", stage: isolating, apply: transaction("OPTIMISTIC", "REPEATABLE-READ")},
	{name: "optimistic SERIALIZABLE", stage: isolating, apply: transaction("OPTIMISTIC", "SERIALIZABLE")},

	{name: "own writes", stage: reading, apply: ownWrites, share: 25, costly: true},
	{name: "historical read", stage: reading, apply: historicalRead, share: 25, costly: true},

	{name: "follower read", stage: routing, apply: setting("tidb_replica_read", "'follower'")},
	{name: "plans of large tables", stage: routing, apply: setting("scree_disabled_optimizations", "'size_thresholds'")},

	{name: "prepared", stage: sending, apply: prepared(1)},
	{name: "prepared, third execution", stage: sending, apply: prepared(3)},
	{name: "prepared with parameters", stage: sending, apply: preparedWithParameters, share: 5, generatedOnly: true},
	{name: "Flight SQL", stage: sending, apply: overFlight},
}

var unlockable = []refusal{{"unexpected 'FOR'", "a locking clause after a query in parentheses is not supported"}}

var lockingClause = regexp.MustCompile(`(?i)\b(FOR UPDATE|FOR SHARE|LOCK IN SHARE MODE)\b`)

func locking(clause string) func(*trial) bool {
	return func(t *trial) bool {
		if lockingClause.MatchString(t.query) {
			return false
		}
		t.query, t.begin, t.locking = t.query+"\n"+clause, "BEGIN", true
		return true
	}
}

func derivedTable(t *trial) bool {
	names := t.columnNames()
	if t.generated && t.IntN(2) == 0 {
		names = ""
	}
	t.selectFrom("(" + t.query + "\n) derived " + names)
	return true
}

func commonTable(t *trial) bool {
	with := "WITH common " + t.columnNames() + " AS (" + t.query + "\n) "
	t.selectFrom("common")
	t.query = with + t.query
	return true
}

// sharedCommonTable makes the server materialize the query.
func sharedCommonTable(t *trial) bool {
	commonTable(t)
	t.query += " WHERE (SELECT COUNT(*) FROM common) > 0"
	return true
}

const materialized = "MATERIALIZED VIEW"

var unmaterializable = []refusal{
	{"materialized view", "a materialized view holds only filters, some joins, UNION ALL and some aggregates"},
}

// textCast finds a cast whose collation is documented to differ in a view.
var textCast = regexp.MustCompile(`(?i)AS CHAR\b`)

func view(kind string) func(*trial) bool {
	return func(t *trial) bool {
		t.selectFrom(t.create(kind, t.columnNames()+" AS "+t.query))
		return !textCast.MatchString(t.Query)
	}
}

// otherZone is the time zone of no session.
const otherZone = "'Asia/Kathmandu'"

// inOtherZone runs the setup of a context in otherZone.
func inOtherZone(apply func(*trial) bool) func(*trial) bool {
	return func(t *trial) bool {
		t.set("time_zone", otherZone)
		ok := apply(t)
		t.add("SET time_zone = @saved_time_zone")
		return ok
	}
}

// foreignMaterializedView reads a view of another zone. That evaluates its expressions in its own zone, so the context is defined
// only for queries that return the same values and instants in both.
func foreignMaterializedView(t *trial) bool {
	instants := t.columnList(func(i int, c column) string {
		if c.typeName == "TIMESTAMP" {
			return fmt.Sprintf("UNIX_TIMESTAMP(c%d)", i)
		}
		return fmt.Sprint("c", i)
	})
	here, there := newTrial(t.session, t.subject, 0), newTrial(t.session, t.subject, 0)
	here.query = "SELECT " + instants + " FROM (" + t.Query + "\n) derived " + t.columnNames()
	there.query = here.query
	there.set("time_zone", otherZone)
	if t.change != "" {
		return false
	}
	want := here.run()
	return want.err == nil && there.run().diff(want, t.Statement, false) == "" && inOtherZone(view(materialized))(t)
}

// maintainedView builds the view from other rows, so that it has to apply changes.
func maintainedView(t *trial) bool {
	restore, ok := t.disturb()
	t.setup = append(t.setup, step{do: t.query, precondition: true}) // the other rows may overflow
	ok = view(materialized)(t) && ok
	for _, text := range restore {
		t.add(text)
	}
	if t.IntN(2) == 0 {
		t.add("REFRESH MATERIALIZED VIEW " + strings.TrimPrefix(t.query, "SELECT * FROM "))
	}
	return ok
}

// rewriteToView offers the optimizer a view of the query itself, from this or another zone.
func rewriteToView(t *trial) bool {
	create := func(t *trial) bool { return t.create(materialized, t.columnNames()+" AS "+t.query) != "" }
	if t.IntN(2) == 0 {
		create = inOtherZone(create)
	}
	create(t)
	rest, ok := strings.CutPrefix(t.query, "SELECT ")
	t.query = "SELECT /*+ MV_REWRITE() */ " + rest
	return ok
}

var (
	generatedTable = regexp.MustCompile(`(FROM|JOIN|UPDATE|INTO|,) (t\d )`)
	indexHint      = regexp.MustCompile(` (FORCE|USE) INDEX \([^)]*\)`)
)

// viewsOfTables reads and changes each table through a view of all of it.
func viewsOfTables(t *trial) bool {
	for _, text := range []*string{&t.change, &t.query} {
		*text = generatedTable.ReplaceAllString(indexHint.ReplaceAllString(*text, ""), "$1 view_of_$2")
	}
	return true
}

// textType returns a type that holds the text of any value of a column.
func textType(c column) string {
	if c.binary() {
		return "LONGBLOB"
	}
	return "LONGTEXT CHARACTER SET utf8mb4"
}

// cursor returns each row that a procedure fetches as a result set.
func cursor(t *trial) bool {
	var declarations string
	variables := t.columnList(func(i int, c column) string {
		declarations += fmt.Sprintf("DECLARE fetched_%d %s; ", i, textType(c))
		return fmt.Sprint("fetched_", i)
	})
	t.query = "CALL " + t.create("PROCEDURE", fmt.Sprintf("() BEGIN %sDECLARE c CURSOR FOR %s\n; "+
		"DECLARE EXIT HANDLER FOR NOT FOUND CLOSE c; OPEN c; LOOP FETCH c INTO %s; SELECT %[3]s; END LOOP; END",
		declarations, t.query, variables))
	return true
}

// sinkColumns is the number of text columns, and of binary ones, in the target table of INSERT ... SELECT.
const sinkColumns = 24

func createSink() []string {
	definition := "position BIGINT PRIMARY KEY AUTO_INCREMENT"
	for i := range sinkColumns {
		definition += fmt.Sprintf(", text_%d LONGTEXT, binary_%[1]d LONGBLOB", i)
	}
	return []string{"CREATE DATABASE IF NOT EXISTS sink", "CREATE TABLE IF NOT EXISTS sink.result (" + definition + ")"}
}

func sinkColumn(i int, c column) string {
	if c.binary() {
		return fmt.Sprint("binary_", i)
	}
	return fmt.Sprint("text_", i)
}

var quotient = regexp.MustCompile(`(?i)/|\bAVG\b`)

func insertSelect(t *trial) bool {
	values := t.columnList(func(i int, c column) string {
		if c.typeName == "DECIMAL" && quotient.MatchString(t.Query) { // a column that has room for its hidden digits stores them
			return fmt.Sprintf("CAST(%s AS DECIMAL(65, %d))", sinkColumn(i, c), c.scale)
		}
		return sinkColumn(i, c)
	})
	t.store = "INSERT INTO sink.result (" + t.columnList(sinkColumn) + ") " + t.query
	t.query = "SELECT " + values + " FROM sink.result ORDER BY position"
	return len(t.want.columns) <= sinkColumns && !t.warned // strict mode turns warnings into errors
}

// createTableSelect stores the rows in columns of the types that the server derives. IGNORE admits zero dates in strict mode.
func createTableSelect(t *trial) bool {
	t.selectFrom(t.create("TABLE", "IGNORE SELECT * FROM ("+t.query+"\n) derived "+t.columnNames()))
	return t.change == ""
}

func changeInProcedure(t *trial) bool {
	if t.change == "" {
		return false
	}
	t.change = "CALL " + t.create("PROCEDURE", "() "+t.change)
	return true
}

func transaction(mode, level string) func(*trial) bool {
	return func(t *trial) bool {
		t.set("transaction_isolation", "'"+level+"'")
		t.begin = "BEGIN " + mode
		return true
	}
}

// ownWrites commits other rows, and has the transaction write the right ones.
func ownWrites(t *trial) (ok bool) {
	t.writes, ok = t.disturb()
	return ok
}

// historicalRead commits other rows after the snapshot.
func historicalRead(t *trial) bool {
	t.add("BEGIN")
	t.add("SET @snapshot = @@tidb_current_ts")
	t.add("COMMIT")
	t.disturb()
	t.add("SET tidb_snapshot = @snapshot", "SET tidb_snapshot = ''")
	return !t.writing() && !t.locking && !lockingClause.MatchString(t.Query)
}

func setting(name, value string) func(*trial) bool {
	return func(t *trial) bool {
		t.set(name, value)
		return true
	}
}

func prepared(executions int) func(*trial) bool {
	return func(t *trial) bool {
		t.protocol, t.executions = binaryProtocol, executions
		return true
	}
}

// preparedWithParameters has other values in the first two executions, whose plans the third may reuse.
func preparedWithParameters(t *trial) bool {
	t.parameters = true
	return comparedLiteral.MatchString(t.change+" "+t.store+" "+t.query) && prepared(3)(t) &&
		!strings.Contains(t.Query, "fragile(") // fails for the rows that other values select
}

var comparedLiteral = regexp.MustCompile(`( (?:=|<=>|<>|<=?|>=?) )(-?\d+|'[a-zA-Z ]*')(\)|,|\n|$| (?:AND|OR|THEN|ORDER|GROUP)\b)`)

// extractParameters replaces the integers and words that a generated statement compares with. It moves their values by distance.
func extractParameters(text string, distance int) (_ string, args []any) {
	text = comparedLiteral.ReplaceAllStringFunc(text, func(match string) string {
		parts := comparedLiteral.FindStringSubmatch(match)
		switch n, err := strconv.Atoi(parts[2]); {
		case err == nil:
			args = append(args, n+distance)
		case errors.Is(err, strconv.ErrRange): // as a string, the number would compare differently
			return match
		default:
			args = append(args, strings.Repeat("b", distance)+strings.Trim(parts[2], "'"))
		}
		return parts[1] + "?" + parts[3]
	})
	return text, args
}

// overFlight is defined for values that have a scalar Arrow type, and for one result set. It uses another gateway.
func overFlight(t *trial) bool {
	t.protocol = flightProtocol
	for i, c := range t.want.columns {
		isDate := slices.Contains([]string{"DATE", "DATETIME", "TIMESTAMP"}, c.typeName)
		for _, row := range t.want.rows {
			if isDate && row[i].Valid {
				if _, err := time.Parse(time.DateOnly, row[i].String[:len(time.DateOnly)]); err != nil {
					return false
				}
			}
		}
		if c.typeName == "VECTOR" {
			return false
		}
	}
	return !strings.HasPrefix(t.query, "CALL ") && !t.session.flightDiffers
}
