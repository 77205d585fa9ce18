// Package judge has differential tests with MySQL 9.7 as the oracle. Expressions over every function and operator are evaluated
// with every type of argument, as constants and as columns of corner values, by a store, by the gateway and by the oracle. Store
// and gateway must always agree. A difference from the oracle must be a known one (known_test.go), listed in
// docs/reference/limitations.md.
//
//	make judge JUDGE='root@tcp(127.0.0.1:3306)/'
//
// Without a server, the TestRecorded tests compare with a sample of its answers in testdata. -record writes that sample again.
package judge

import (
	"context"
	"database/sql"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	_ "github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqlgen/corner"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

var (
	judgeDSN = flag.String("judge", "", "DSN of the oracle, a MySQL 9.7 server")
	oursDSN  = flag.String("ours", "", "DSN of a running Scree; empty starts a cluster in the test")
	rounds   = flag.Int("rounds", 4, "random expressions for each template, in addition to the type matrix")
	seed     = flag.Uint64("seed", 1, "seed of the generators")
	only     = flag.String("only", "", "regular expression that selects templates")
	report   = flag.String("report", "", "file to which all differences are appended, known or not")
)

// setting is a state of the session in which expressions are evaluated.
type setting struct{ mode, zone, more string }

const strictMode = "ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO"

// settings take turns, a round of templates each.
var settings = []setting{
	{strictMode, "+00:00", ""},
	{"", "+05:30", ""},
	{"STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO", "+00:00", ""},
	{"STRICT_TRANS_TABLES", "-03:00", "SET div_precision_increment = 9"},
}

// statements bring a session to the setting.
func (s setting) statements() []string {
	out := []string{"SET sql_mode = '" + s.mode + "'", "SET time_zone = '" + s.zone + "'", "SET div_precision_increment = 4"}
	if s.more != "" {
		out = append(out, s.more)
	}
	return out
}

// setup makes the table of corner values, and stops the clock.
func setup(ctx context.Context, t *testing.T, s *server, table []string) {
	require.NoError(t, s.exec(ctx, "SET NAMES utf8mb4 COLLATE utf8mb4_bin", "SET sql_mode = ''", "SET time_zone = '+00:00'",
		"DROP DATABASE IF EXISTS judge", "CREATE DATABASE judge DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin", "USE judge"))
	require.NoError(t, s.exec(ctx, table...))
	require.NoError(t, s.exec(ctx, "SET timestamp = 1600000000"))
}

func open(t *testing.T, name, dsn string) *server {
	db, err := sql.Open("mysql", dsn)
	require.NoError(t, err)
	t.Cleanup(func() { db.Close() })
	conn, err := db.Conn(context.Background())
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	return &server{name, dsn, conn}
}

func openOurs(t *testing.T) *server {
	if *oursDSN != "" {
		return open(t, "ours", *oursDSN)
	}
	return open(t, "ours", testcluster.Start(t, testcluster.Options{}).DSN(""))
}

// openOracle connects to MySQL, or skips the test if there is no server.
func openOracle(t *testing.T) *server {
	if *judgeDSN == "" {
		require.False(t, *record, "-record needs -judge")
		t.Skip("needs -judge")
	}
	return open(t, "oracle", *judgeDSN)
}

// TestJudge compares the type matrix of all templates in MySQL's default mode, then random nested expressions in all settings.
func TestJudge(t *testing.T) {
	ctx := context.Background()
	c := newComparison(ctx, t, openOracle(t))
	r := rand.New(rand.NewPCG(*seed, 1))
	g := corner.New(r)
	list := slices.DeleteFunc(slices.Clone(corner.Templates), func(tm corner.Template) bool { return !re(*only).MatchString(tm.Text) })
	compare := func(e string) {
		c.columns(ctx, e)
		c.constants(ctx, e, r.IntN(corner.Rows))
	}
	c.exec(ctx, settings[0].statements()...)
	for _, e := range g.TypeMatrix(list) {
		compare(e)
	}
	for round := range *rounds {
		c.exec(ctx, settings[round%len(settings)].statements()...)
		for _, tm := range list {
			compare(g.Expression(tm, round%2))
		}
	}
	c.logTotals()
}

// Queries that evaluate an expression for all rows: plain in the gateway or the oracle, pushed in a store, as an aggregation with
// groups of one row.
const (
	plain  = "SELECT id, %s FROM corner"
	pushed = "SELECT id + 0, ANY_VALUE(%s) FROM corner GROUP BY id + 0" // the planner removes a grouping by id itself
)

// TestModes shows that what the two modes compare is what they say.
func TestModes(t *testing.T) {
	ctx := context.Background()
	ours := openOurs(t)
	setup(ctx, t, ours, corner.NewTable().Statements())
	for query, want := range map[string]string{pushed: "cop[scree]", plain: "root"} {
		task := ""
		for scan := range sqltest.Each(t, ours.conn, "EXPLAIN FORMAT=ROW "+fmt.Sprintf(query, "HEX(c_bi)")) {
			var id, est, where, object, info string
			scan(&id, &est, &where, &object, &info)
			if strings.Contains(info, "hex(") {
				task = where
			}
		}
		require.Equal(t, want, task, query)
	}
}

func TestMain(m *testing.M) {
	flag.Parse()
	os.Exit(m.Run())
}
