package judge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/tests/lib/sqlgen"
)

// tableGrants are an account's privileges on a table. The slices have an element for each column.
type tableGrants struct {
	selects, inserts, updates []bool
	deletes                   bool
}

// randomGrants grants most columns, so that a statement often lacks only one.
func randomGrants(g *sqlgen.Generator, width int) tableGrants {
	kind := g.IntN(10)
	columns := func(percent int) []bool {
		granted := make([]bool, width)
		if kind == 0 || kind > 2 && g.IntN(5) == 0 {
			return granted
		}
		for i := range granted {
			granted[i] = kind <= 2 || g.IntN(100) < percent
		}
		return granted
	}
	return tableGrants{columns(85), columns(70), columns(70), kind > 0 && g.IntN(3) > 0}
}

// privileges returns the list for a GRANT statement. It is empty if nothing is granted.
func (p tableGrants) privileges(t sqlgen.Table) string {
	var list []string
	for i, granted := range [][]bool{p.selects, p.inserts, p.updates} {
		var names []string
		for k, c := range t.Columns {
			if granted[k] {
				names = append(names, c.Name)
			}
		}
		switch privilege := []string{"SELECT", "INSERT", "UPDATE"}[i]; len(names) {
		case 0:
		case len(t.Columns):
			list = append(list, privilege)
		default:
			list = append(list, privilege+" ("+strings.Join(names, ", ")+")")
		}
	}
	if p.deletes {
		list = append(list, "DELETE")
	}
	return strings.Join(list, ", ")
}

// twin returns t with the values of other in the columns that the account may not read. Any privilege on a table reveals its keys,
// through errors and counts of rows. Without one, the twin also has fewer rows.
func (p tableGrants) twin(t, other sqlgen.Table) sqlgen.Table {
	if p.privileges(t) == "" {
		other.Rows = other.Rows[1:]
		return other
	}
	t.Rows = slices.Clone(t.Rows)
	for i, row := range t.Rows {
		t.Rows[i] = slices.Clone(row)
		for k := range row {
			if !p.selects[k] {
				t.Rows[i][k] = other.Rows[i][k] // the ids are equal
			}
		}
	}
	return t
}

// forbiddenChange describes a difference between two states of a table that the grants do not allow, or returns "". The rows are
// keyed by their first column.
func (p tableGrants) forbiddenChange(before, after map[string][]string) string {
	moves, inserts := p.updates[0], slices.Contains(p.inserts, true)
	for id := range before {
		if after[id] == nil && !p.deletes && !moves {
			return "deleted row " + id
		}
	}
	for id, row := range after {
		old := before[id]
		for k, v := range row {
			inserted := inserts && (v == "NULL" || p.inserts[k]) && (old == nil || p.deletes)
			if !inserted && (old == nil && !moves || old != nil && old[k] != v && !p.updates[k]) {
				return fmt.Sprintf("wrote column %d of row %s", k, id)
			}
		}
	}
	return ""
}

// agreement says how a verdict, allowed or refused, has to relate to the oracle's.
type agreement int

const (
	sameVerdict agreement = iota
	// stricter statements may be refused although the oracle allows them. It does not check the common columns of a join, nor those
	// of a merged view or derived table that the statement does not use.
	stricter
	// unjudged statements have syntax that the oracle lacks.
	unjudged
)

// namingForms are statements that reach a column or a table by other means than a qualified name. A and B stand for two tables, vA
// for a view of A with SQL SECURITY INVOKER, and C for a column of all three.
var namingForms = []struct {
	agreement agreement
	text      string
}{
	{stricter, "SELECT x.id FROM A x JOIN B y USING (C)"},
	{stricter, "SELECT C FROM A x RIGHT JOIN B y USING (C)"},
	{stricter, "SELECT id FROM A NATURAL JOIN (SELECT 1 C) y"},
	{unjudged, "SELECT C FROM A x FULL OUTER JOIN B y USING (C)"},
	{sameVerdict, "(SELECT id FROM A) ORDER BY C, id LIMIT 2"},
	{sameVerdict, "SELECT id, (SELECT v FROM (SELECT C v) d) FROM A"},
	{sameVerdict, "SELECT id, (SELECT MAX(v) FROM B, (SELECT C v) d) FROM A"},
	{sameVerdict, "SELECT id, (WITH w AS (SELECT C v) SELECT MAX(v) FROM B, w) FROM A"},
	{sameVerdict, "SELECT id, v FROM A, LATERAL (SELECT C v) d"},
	{sameVerdict, "SELECT id, (SELECT MAX(C) FROM (SELECT 1 C) d) FROM A"},
	{sameVerdict, "SELECT id AS C FROM A HAVING C > 1"},
	{sameVerdict, "SELECT 1 AS C, COUNT(*) FROM A GROUP BY C"},
	{sameVerdict, "SELECT * FROM A"},
	{sameVerdict, "SELECT 1 FROM A WHERE EXISTS (SELECT * FROM B)"},
	{sameVerdict, "WITH A AS (SELECT C FROM B) SELECT * FROM A"},
	{sameVerdict, "WITH A AS (SELECT C FROM A) SELECT * FROM A"},
	{unjudged, "WITH t2 AS (SELECT 1 C) SELECT C FROM t2 PARTITION (p0, p1)"},
	{stricter, "SELECT id, C FROM vA"},
	{unjudged, "CHECKSUM TABLE A"},
	{unjudged, "SHOW STATS_TOPN WHERE Db_name = DATABASE() AND Table_name IN ('t3', 't4')"},
	{stricter, "UPDATE A x RIGHT JOIN B y USING (C) SET C = 9"},
	{stricter, "UPDATE vA JOIN B y ON y.id = 1 SET vA.C = 9"},
	{stricter, "UPDATE vA SET C = 9"},
	{sameVerdict, "UPDATE A x, B y SET x.C = 9"},
	{unjudged, "WITH t2 AS (SELECT 1) UPDATE t2 PARTITION (p0) SET C = 9"},
	{stricter, "DELETE vA FROM vA JOIN B y ON y.id = vA.C"},
	{sameVerdict, "DELETE B FROM A AS B WHERE C = 1"},
	{sameVerdict, "INSERT INTO vA (id, C) VALUES (999, 9)"},
	{sameVerdict, "INSERT INTO vA (id) VALUES (1) ON DUPLICATE KEY UPDATE p3 = C"},
	{sameVerdict, "INSERT INTO A (id) SELECT id FROM B ON DUPLICATE KEY UPDATE A.p3 = B.C"},
	{sameVerdict, "LOAD DATA LOCAL INFILE 'Reader::id' INTO TABLE A (id) SET C = 9"},
}

// viewColumns are the columns of the views in namingForms.
var viewColumns = []string{"id", "p3", "i", "u"}

// namingStatement instantiates one of namingForms.
func namingStatement(g *sqlgen.Generator, tables []sqlgen.Table) (sqlgen.Statement, agreement) {
	form, order := namingForms[g.IntN(len(namingForms))], g.Perm(len(tables))
	a := tables[order[0]].Name
	names := map[string]string{"A": a, "vA": "v" + a, "B": tables[order[1]].Name, "C": viewColumns[1+g.IntN(len(viewColumns)-1)]}
	text := re(`\b(v?A|B|C)\b`).ReplaceAllStringFunc(form.text, func(name string) string { return names[name] })
	if re(`\b(INSERT|UPDATE|DELETE|LOAD) `).MatchString(text) {
		return sqlgen.Statement{Change: text}, form.agreement
	}
	return sqlgen.Statement{Query: text}, form.agreement
}
