package judge

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqlgen"
)

var grantRounds = flag.Int("grants", 8, "how many sets of grants testRandomGrants tries, each with 150 statements")

// testRandomGrants runs generated statements as an account with random grants, and shows that:
//
//   - No result, error text or warning depends on what the account may not read. Each statement also runs in a twin database, which
//     differs in all of that.
//   - Nothing changes that the account may not write.
//   - COPY of a query is refused if and only if the query is.
//   - With -judge, a statement is refused if and only if the oracle refuses it.
func testRandomGrants(t *testing.T, ours gateways) {
	mysql.RegisterReaderHandler("id", func() io.Reader { return strings.NewReader("999\n") })
	g := sqlgen.New(*seed)
	c := &grantComparison{t: t, tables: g.Tables(), counts: map[string]int{}}
	collation := outcome(t, open(t, "root", ours[0]).conn, "SELECT @@collation_server")
	c.ours, c.twin = newGrantSite(t, ours, "priv_one", collation, c.tables), newGrantSite(t, ours, "priv_two", collation, c.tables)
	for _, table := range c.tables {
		if table.Options == "" { // it has no partitions
			split := fmt.Sprintf("SPLIT TABLE %s BY (%d)", table.Name, len(table.Rows)/2)
			c.ours.run(split)
			c.twin.run(split)
		}
	}
	if *judgeDSN != "" {
		c.oracle = newGrantSite(t, gateways{*judgeDSN}, "priv_one", collation, c.tables)
	}
	for range *grantRounds {
		c.regrant(g)
		for i := range 50 {
			s := g.Statement(g.IntN(1000), "")
			if re(`(FROM|JOIN|AS|,) \(SELECT`).MatchString(s.String()) {
				c.compare(s, stricter)
			} else {
				c.compare(s, sameVerdict)
			}
			if s = g.Change(); i%5 > 0 {
				s.Query = "" // it names all columns
			}
			c.compare(s, sameVerdict)
			c.compare(namingStatement(g, c.tables))
		}
	}
	t.Log(c.counts)
	require.Positive(t, c.counts["refused"])
	require.Positive(t, c.counts["allowed queries"])
	require.Positive(t, c.counts["allowed changes"])
}

// grantComparison is the state of testRandomGrants.
type grantComparison struct {
	t                  *testing.T
	tables             []sqlgen.Table
	grants             []tableGrants // for each of tables
	ours, twin, oracle *grantSite    // oracle may be nil
	contents           []tableContents
	counts             map[string]int
}

// tableContents are the rows of a table by their ids.
type tableContents = map[string][]string

// regrant draws new grants, and makes the twin differ in what they hide.
func (c *grantComparison) regrant(g *sqlgen.Generator) {
	twins := g.Tables()
	c.grants = nil
	for i, table := range c.tables {
		c.grants = append(c.grants, randomGrants(g, len(table.Columns)))
		twins[i] = c.grants[i].twin(table, twins[i])
		c.twin.run("DELETE FROM "+table.Name, twins[i].Insert())
	}
	for _, site := range []*grantSite{c.ours, c.twin, c.oracle} {
		if site != nil {
			site.grant(c.tables, c.grants)
		}
	}
	c.contents = c.ours.contents(c.tables)
}

// compare runs the change and the query of s in a transaction that it rolls back.
func (c *grantComparison) compare(s sqlgen.Statement, agreement agreement) {
	sites := slices.DeleteFunc([]*grantSite{c.ours, c.twin, c.oracle}, func(s *grantSite) bool { return s == nil })
	if s.Change != "" {
		for _, site := range sites {
			require.NoError(c.t, site.user.exec(c.t.Context(), "BEGIN"))
			defer func() { require.NoError(c.t, site.user.exec(c.t.Context(), "ROLLBACK")) }()
		}
		if c.compareOne(s, s.Change, agreement) == 0 {
			c.counts["allowed changes"]++
			c.checkWrites(s.Change)
		}
	}
	if s.Query == "" {
		return
	}
	code := c.compareOne(s, s.Query, agreement)
	if code == 0 {
		c.counts["allowed queries"]++
	}
	if s.Change == "" && re(`^\(*(SELECT|WITH) `).MatchString(s.Query) && (code == 0 || slices.Contains(refusalCodes, code)) {
		const outsideDirectory = 1290 // the target is checked after the query
		got := outcome(c.t, c.ours.user.conn, "COPY ("+s.Query+") TO '../a.csv'")
		assert.Equal(c.t, fmt.Sprint("ERROR ", cmp.Or(code, outsideDirectory)), got, "COPY of: %s\n%s", s.Query, c.ours.granted)
	}
}

// refusalCodes are the errors for a missing privilege on a table, a column or a view.
var refusalCodes = []uint16{1142, 1143, 1356}

// compareOne runs a part of s at all sites, and returns its error code.
func (c *grantComparison) compareOne(s sqlgen.Statement, text string, agreement agreement) uint16 {
	seen, code := c.ours.observe(s, text)
	other, _ := c.twin.observe(s, text)
	assert.Equal(c.t, seen, other, "hidden values interfere with: %s\n%s", text, c.ours.granted)
	refused := slices.Contains(refusalCodes, code)
	if refused {
		c.counts["refused"]++
	}
	if c.oracle == nil || agreement == unjudged || code != 0 && !refused {
		return code
	}
	switch _, want := c.oracle.observe(s, text); {
	case want != 0 && !slices.Contains(refusalCodes, want):
	case (want != 0) == refused:
		c.counts["agreed"]++
	case refused && agreement == stricter:
		c.counts["stricter"]++
	default:
		c.t.Errorf("error %d, but the oracle has %d: %s\n%s", code, want, text, c.ours.granted)
	}
	return code
}

// checkWrites checks the effect of a change: the account was allowed to make it, and it has copied no hidden value to a readable
// column.
func (c *grantComparison) checkWrites(text string) {
	twins := c.twin.contents(c.tables)
	for i, after := range c.ours.contents(c.tables) {
		p, name := c.grants[i], c.tables[i].Name
		assert.Empty(c.t, p.forbiddenChange(c.contents[i], after), "table %s after: %s\n%s", name, text, c.ours.granted)
		readable := func(a, b []string) bool {
			for k := range a {
				if p.selects[k] && a[k] != b[k] {
					return false
				}
			}
			return true
		}
		if slices.Contains(p.selects, true) {
			assert.True(c.t, maps.EqualFunc(after, twins[i], readable), "hidden values reach %s by: %s\n%s", name, text, c.ours.granted)
		}
	}
}

// grantSite is a database with the generated tables, and an account of the same name.
type grantSite struct {
	t               *testing.T
	at              gateways
	name, collation string
	logins          int
	root, user      *server
	granted         string // the account's privileges on the tables, for messages
}

// newGrantSite creates a site. Each table has two views: vt1 for namingForms, and whole_t1, through which the test reads the table
// in the account's transaction.
func newGrantSite(t *testing.T, at gateways, name, collation string, tables []sqlgen.Table) *grantSite {
	s := &grantSite{t: t, at: at, collation: collation, name: name, root: open(t, "root", at[0])}
	s.run("DROP DATABASE IF EXISTS "+name, "CREATE DATABASE "+name+" COLLATE "+collation, "USE "+name,
		"SET NAMES utf8mb4 COLLATE "+collation, "DROP USER IF EXISTS "+name, "CREATE USER "+name)
	t.Cleanup(func() {
		require.NoError(t, s.root.exec(context.Background(), "DROP USER "+name, "DROP DATABASE "+name))
	})
	s.run(sqlgen.Load(tables)...)
	s.run(slices.DeleteFunc(sqlgen.OtherObjects(), func(text string) bool { return !strings.HasPrefix(text, "CREATE FUNCTION") })...)
	for _, table := range tables {
		s.run(fmt.Sprintf("CREATE SQL SECURITY INVOKER VIEW v%s AS SELECT %s FROM %[1]s", table.Name, strings.Join(viewColumns, ", ")),
			fmt.Sprintf("CREATE VIEW whole_%s AS SELECT * FROM %[1]s", table.Name))
	}
	return s
}

func (s *grantSite) run(statements ...string) {
	require.NoError(s.t, s.root.exec(s.t.Context(), statements...))
}

// grant replaces the account's privileges, renews the statistics, and connects the account to the next server.
func (s *grantSite) grant(tables []sqlgen.Table, grants []tableGrants) {
	to := " TO " + s.name
	s.run("REVOKE ALL PRIVILEGES, GRANT OPTION FROM "+s.name, "GRANT EXECUTE ON "+s.name+".*"+to, "GRANT FILE ON *.*"+to)
	s.granted = ""
	for i, table := range tables {
		s.run("GRANT SELECT, INSERT, UPDATE, DELETE ON v"+table.Name+to, "GRANT SELECT ON whole_"+table.Name+to)
		if list := grants[i].privileges(table); list != "" {
			s.run("GRANT " + list + " ON " + table.Name + to)
			s.granted += table.Name + ": " + list + "\n"
		}
	}
	s.logins++
	// Other servers than the one that collects statistics load them seconds later.
	beside := open(s.t, "root", s.at[s.logins%len(s.at)])
	require.NoError(s.t, beside.exec(s.t.Context(), "USE "+s.name, sqlgen.Analyze(tables[2:])))
	beside.disconnect()
	cfg := s.at.login(s.t, s.logins, s.name, s.name)
	cfg.Collation = s.collation
	if s.user != nil {
		s.user.disconnect()
	}
	s.user = open(s.t, "user", cfg.FormatDSN())
}

// disconnect closes the connection instead of pooling it.
func (s *server) disconnect() { _ = s.conn.Raw(func(any) error { return driver.ErrBadConn }) }

// observe runs a part of a statement as the account. It returns the rows or the error, then the warnings, without the site's name.
func (s *grantSite) observe(of sqlgen.Statement, text string) (seen []string, code uint16) {
	of.Rounds = true
	rows, err := textRows(s.t.Context(), s.user.conn, text)
	if failed, ok := errors.AsType[*mysql.MySQLError](err); ok {
		rows, code, err = []string{failed.Message}, failed.Number, nil
	}
	require.NoError(s.t, err, text)
	for i, row := range rows {
		fields := strings.Split(row, "|")
		for k, field := range fields {
			fields[k] = of.Normalize(k, sql.NullString{String: field, Valid: field != "NULL"})
		}
		rows[i] = strings.Join(fields, "|")
	}
	warnings, err := textRows(s.t.Context(), s.user.conn, "SHOW WARNINGS")
	require.NoError(s.t, err)
	for _, line := range append(rows, warnings...) {
		seen = append(seen, strings.ReplaceAll(line, s.name, ""))
	}
	slices.Sort(seen)
	return seen, code
}

// contents returns all rows of the tables, as the account's transaction sees them.
func (s *grantSite) contents(tables []sqlgen.Table) (list []tableContents) {
	for _, table := range tables {
		rows, err := textRows(s.t.Context(), s.user.conn, "SELECT * FROM whole_"+table.Name)
		require.NoError(s.t, err)
		byID := tableContents{}
		for _, row := range rows {
			fields := strings.Split(row, "|")
			byID[fields[0]] = fields
		}
		list = append(list, byID)
	}
	return list
}
