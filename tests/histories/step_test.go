package histories

import (
	"fmt"
	"strings"
)

const (
	sessions = 3
	auditor  = sessions // a further session, which only checks and has no transaction between its steps
)

// kind decides where a step runs, and what is compared.
type kind int

const (
	change      kind = iota // the outcome, the affected rows, and the tables that it may have changed
	query                   // the outcome, the rows, and the tables that its functions may have changed
	command                 // the outcome of a setting or of transaction control
	definition              // the outcome of DDL
	maintenance             // runs only on the subject, and must succeed
	checkTable              // runs only on the subject, and must report OK
	assertion               // runs only on the subject, and must return no rows
	lockProbe               // runs only on the subject; see replay.probeLocks
)

// transition is the effect of a step on its session's transaction.
type transition int

const (
	unchanged transition = iota
	begins
	beginsWithSnapshot
	beginsOptimistic
	locksTables
	ends
)

// step is a statement of a history, with all that is needed to repeat and check it without the generator.
type step struct {
	session int
	kind    kind
	feature string // the name of the row that has generated it
	sql     string

	template string // if not empty, this is prepared and executed with args, instead of sql
	args     []any
	rival    string // see replay.runContended
	anyRival bool   // the step or its rival is one for which a search must lock absent rows and sources

	uncounted bool // the affected rows are not compared
	ordered   bool // the order of the rows is defined
	folded    bool // a string in the result may be any of those that are equal in its collation

	transition transition
	isolation  string   // the level that the step sets
	reads      tableSet // the tables that a query names
	locks      tableSet // the tables whose rows it may lock at any isolation level
	forUpdate  bool     // it is a query with exclusive locks
	writes     tableSet
	nested     bool // it has a subquery, a view or a stored function that reads

	failed bool // on both sides, when it last ran
}

// simplifications keep the reference simple. It has plain views in place of materialized ones, and no multi-valued indexes, through
// which MySQL loses rows on the inner side of a join.
var simplifications = strings.NewReplacer(" MATERIALIZED VIEW ", " VIEW ", "'$.t' AS UNSIGNED ARRAY", "'$.none' AS UNSIGNED")

// referenceSQL is the statement for the reference. It rebuilds a table that gets a unique key, because InnoDB would check that key
// after all others; see docs/reference/limitations.md.
func (s step) referenceSQL() string {
	text := simplifications.Replace(s.sql)
	if strings.Contains(text, "ADD UNIQUE KEY i") {
		return text + ", FORCE"
	}
	return text
}

// format prints steps as a script. Consecutive sessions use consecutive servers.
func format(script []step) string {
	var b strings.Builder
	session := 0
	for _, s := range script {
		if s.session != session {
			session = s.session
			fmt.Fprintf(&b, "-- session %d\n", session)
		}
		if s.rival != "" {
			fmt.Fprintf(&b, "-- Another transaction runs this, and ends when the next statement waits or ends: %s\n", s.rival)
		}
		switch {
		case s.template != "":
			fmt.Fprintf(&b, "%s; -- prepared as %s\n", s.sql, s.template)
		case strings.Contains(s.sql, ";"):
			fmt.Fprintf(&b, "DELIMITER //\n%s//\nDELIMITER ;\n", s.sql)
		default:
			fmt.Fprintf(&b, "%s;\n", s.sql)
		}
	}
	return b.String()
}

// tableSet has a bit for each table. The log is table 0.
type tableSet uint8

const everyTable = ^tableSet(0)

func (s tableSet) overlaps(other tableSet) bool { return s&other != 0 }

func (s tableSet) names() (names []string) {
	for i := range 8 {
		if s.overlaps(1 << i) {
			names = append(names, tableName(i))
		}
	}
	return names
}

func tableName(i int) string {
	if i == 0 {
		return "log"
	}
	return fmt.Sprint("t", i)
}
