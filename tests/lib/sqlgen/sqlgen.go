// Package sqlgen generates queries and DML from a seed, for tests that compare two ways of running them. The statements have
// deterministic results and raise no errors. They use four tables with fixed columns and random rows; packages randomschema
// and boundary generate the columns too.
//
// A session must set its connection's collation to utf8mb4_bin.
package sqlgen

import (
	"database/sql"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// Generator produces tables and statements. It is not safe for concurrent use.
type Generator struct {
	*rand.Rand
	aliases int
}

// New returns the generator of a seed.
func New(seed uint64) *Generator { return &Generator{Rand: rand.New(rand.NewPCG(seed, 1))} }

// Statement is a query whose columns are named c0, c1, and so on. It may be preceded by a change, which the caller rolls back.
type Statement struct {
	Shape  string
	Change string
	Query  string
	// OracleQuery is an equivalent of Query for MySQL, if that lacks a function.
	OracleQuery string
	// NoOracle is set if the query has no equivalent in MySQL.
	NoOracle bool
	// Ordered is set if the query defines the order of its rows.
	Ordered bool
	// MayFail is set if some values make the query fail, such as by an overflow.
	MayFail bool
	// Arguments has the literals for the placeholders of Query, for each of several executions. It is nil for a plain query.
	Arguments [][]string
	// Matches says how to compare each column. Further columns must be identical.
	Matches []Match
	// Rounds ignores the last digits of Double columns, as a comparison with another engine must.
	Rounds bool
}

// Match is a way to compare the fields of a column.
type Match int

const (
	Identical Match = iota
	// Collated is for a string that represents a group of strings that are equal in their collation.
	Collated
	// Double is for a DOUBLE, whose zero may have either sign.
	Double
)

func newStatement(shape, change string, r relation) Statement {
	s := Statement{Shape: shape, Change: change, Query: r.sql, OracleQuery: r.forOracle, Ordered: r.ordered, Rounds: r.rounds}
	s.Matches = make([]Match, len(r.cols))
	for i, c := range r.cols {
		switch {
		case c.representative:
			s.Matches[i] = Collated
		case c.kind == double:
			s.Matches[i] = Double
		}
	}
	return s
}

func (s Statement) String() string {
	text := strings.Join(s.Script(), "; ") + ";"
	if s.Change == "" {
		return text
	}
	return "BEGIN; " + s.Change + "; " + text + " ROLLBACK;"
}

// Script returns the statements that run the query, without Change. Those that begin with PREPARE or SET return no rows.
func (s Statement) Script() []string {
	if s.Arguments == nil {
		return []string{s.Query}
	}
	list := []string{"PREPARE shape FROM '" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(s.Query) + "'"}
	for _, literals := range s.Arguments {
		var names, assignments []string
		for i, literal := range literals {
			names, assignments = append(names, "@p"+strconv.Itoa(i)), append(assignments, "@p"+strconv.Itoa(i)+" = "+literal)
		}
		list = append(list, "SET "+strings.Join(assignments, ", "), "EXECUTE shape USING "+strings.Join(names, ", "))
	}
	return list
}

// Normalize returns a field of the i-th column without what SQL leaves unspecified: which of several equal strings represents a
// group, and the sign of a zero.
func (s Statement) Normalize(i int, field sql.NullString) string {
	switch {
	case !field.Valid:
		return "NULL"
	case i >= len(s.Matches):
	case s.Matches[i] == Collated:
		return strings.ReplaceAll(strings.ToLower(strings.TrimRight(field.String, " ")), "ä", "a")
	case s.Matches[i] == Double:
		if f, err := strconv.ParseFloat(field.String, 64); err == nil && s.Rounds {
			const offTies = 1 + 1e-11                           // a result such as 3458.296875 must not round by its last bit
			return strconv.FormatFloat(f*offTies+0, 'g', 9, 64) // adding zero turns -0 into 0
		} else if err == nil && f == 0 {
			return "0"
		}
	}
	return field.String
}

// Table is the definition of a table, with its rows. Its first column is id, whose values are 0, 1, and so on.
type Table struct {
	Name    string
	Columns []Column
	// PrimaryKey lists the columns of the primary key. It may be empty.
	PrimaryKey string
	// Indexes has the definitions of the other keys.
	Indexes []string
	// Options follows the list of columns and keys.
	Options string
	// Rows has the literals of each row.
	Rows [][]string
}

// Column is a column of a Table. Type includes its attributes.
type Column struct{ Name, Type string }

// Create returns the CREATE TABLE statement.
func (t Table) Create() string {
	var items []string
	for _, c := range t.Columns {
		items = append(items, c.Name+" "+c.Type)
	}
	if t.PrimaryKey != "" {
		items = append(items, "PRIMARY KEY ("+t.PrimaryKey+")")
	}
	return "CREATE TABLE " + t.Name + " (" + strings.Join(slices.Concat(items, t.Indexes), ", ") + ")" + t.Options
}

// Insert returns the statement that inserts the rows.
func (t Table) Insert() string {
	rows := make([]string, len(t.Rows))
	for i, row := range t.Rows {
		rows[i] = "(" + strings.Join(row, ", ") + ")"
	}
	names := make([]string, len(t.Columns))
	for i, c := range t.Columns {
		names[i] = c.Name
	}
	return "INSERT INTO " + t.Name + " (" + strings.Join(names, ", ") + ") VALUES " + strings.Join(rows, ", ")
}

// Load returns the statements that create and fill tables.
func Load(tables []Table) (list []string) {
	for _, t := range tables {
		list = append(list, t.Create(), t.Insert())
	}
	return list
}

// Analyze returns the statement that collects the statistics of tables.
func Analyze(tables []Table) string {
	names := make([]string, len(tables))
	for i, t := range tables {
		names[i] = t.Name
	}
	return "ANALYZE TABLE " + strings.Join(names, ", ")
}
