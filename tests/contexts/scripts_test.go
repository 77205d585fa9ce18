package contexts

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/deployment"
	"github.com/scree-db/scree/tests/lib/sqlgen"
	"github.com/scree-db/scree/tests/lib/sqlscript"
)

func words(alternatives string) *regexp.Regexp {
	return regexp.MustCompile(`(?is)\b(` + alternatives + `)\b`)
}

var (
	isQuery   = regexp.MustCompile(`(?i)^\(*(SELECT|WITH|VALUES|TABLE)\b`)
	isSetting = regexp.MustCompile(`(?i)^(SET|USE)\b`)
	opens     = regexp.MustCompile(`(?i)^(BEGIN|START TRANSACTION|LOCK TABLES?)\b`)
	closes    = regexp.MustCompile(`(?i)^(COMMIT|ROLLBACK$|UNLOCK TABLES?)`)
	// sessionBound finds the name of a temporary table, or of a function that may have side effects.
	sessionBound = regexp.MustCompile(`(?i)^CREATE (?:TEMPORARY TABLE|FUNCTION) (?:IF NOT EXISTS )?(\w+)`)
)

// exclusions are the rules by which a query of a script has no single result. A query is left out if it has more matches of found
// than of unless.
var exclusions = []struct {
	reason        string
	found, unless *regexp.Regexp
}{
	{"is random", words(`RAND|UUID|UUID_SHORT|RANDOM_BYTES|SLEEP`), nil},
	{"reads the clock", words(`NOW|SYSDATE|CUR(DATE|TIME)|CURRENT_(DATE|TIME|TIMESTAMP)|UTC_(DATE|TIME|TIMESTAMP)|LOCALTIME\w*`), nil},
	{"reads the clock", regexp.MustCompile(`(?i)UNIX_TIMESTAMP\(\)`), nil},
	{"uses the session's state", words(`FOUND_ROWS|SQL_CALC_FOUND_ROWS|ROW_COUNT|LAST_INSERT_ID|CONNECTION_ID|\w+_LOCK`), nil},
	{"uses the session's state", words(`DATABASE|SCHEMA`), nil},
	{"has a hint that only the outermost query may have", words(`SET_VAR`), nil},
	{"uses variables", regexp.MustCompile(`@`), nil},
	{"reads the catalog, to which contexts add", words(`information_schema|performance_schema|own_tables`), nil},
	{"changes data", words(`INTO|DELETE|UPDATE \w+ (SET|JOIN)`), nil},
	{"may return any rows", words(`LIMIT`), words(`ORDER BY`)},
	{"depends on the order of rows", words(`ANY_VALUE|JSON_ARRAYAGG|JSON_OBJECTAGG`), nil},
	{"depends on the order of rows", words(`GROUP_CONCAT`), regexp.MustCompile(`(?is)GROUP_CONCAT\(([^()]|\([^()]*\))*ORDER BY`)},
}

func excluded(query string) bool {
	for _, e := range exclusions {
		n := len(e.found.FindAllString(query, -1))
		if n > 0 && (e.unless == nil || n > len(e.unless.FindAllString(query, -1))) {
			return true
		}
	}
	return false
}

// scriptStatements returns the statements of a script of tests/sql, without their expected results.
func scriptStatements(t *testing.T, path string) (list []string) {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	for _, block := range scriptBlock.FindAllStringSubmatch(string(text), -1) {
		list = append(list, sqlscript.Statements(block[1])...)
	}
	return list
}

var scriptBlock = regexp.MustCompile(`(?ms)^(?:sql|ours)\n(.*?)^----$`)

func nameHash(path string) uint64 { return uint64(crc32.ChecksumIEEE([]byte(filepath.Base(path)))) }

// runScript runs a script, and compares each query that succeeds outside a transaction with itself in contexts. Whether the plain
// results are right is the subject of tests/sql.
func (c *comparison) runScript(t *testing.T, cluster *deployment.Cluster, seed uint64, path string) {
	r := rand.New(rand.NewPCG(seed, nameHash(path)))
	s := connect(t, cluster, seed+nameHash(path))
	defer saveHistory(t, s)
	s.mustExec("DROP DATABASE IF EXISTS script", "CREATE DATABASE script COLLATE "+cluster.Collation())
	s.mustSet("USE script", "SET NAMES utf8mb4 COLLATE "+cluster.Collation(), "SET time_zone = '+00:00'",
		"SET sql_mode = 'ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO'")
	var bound []*regexp.Regexp
	inTransaction := false
	for _, text := range scriptStatements(t, path) {
		require.True(t, cluster.Alive(), "before %s", text)
		if name := sessionBound.FindStringSubmatch(text); name != nil {
			bound = append(bound, words(name[1]))
		}
		inTransaction = opens.MatchString(text) || inTransaction && !closes.MatchString(text)
		if !isQuery.MatchString(text) || inTransaction || excluded(text) ||
			slices.ContainsFunc(bound, func(name *regexp.Regexp) bool { return name.MatchString(text) }) ||
			s.column("SELECT @@autocommit")[0] == "0" {
			s.replay(text)
			continue
		}
		of := &subject{Statement: sqlgen.Statement{Shape: "script", Query: text}, want: s.query(text),
			perturb: func(*rand.Rand) perturbation { return s.perturbTables(text) }}
		if of.want.err == nil {
			of.warned = s.warned()
			c.compareContexts(s, of, r)
		}
	}
}

// replay runs a statement of a script, which may be meant to fail.
func (s *session) replay(text string) {
	if s.exec(s.mysql, text).err != nil {
		return
	}
	s.history = append(s.history, text)
	if split := sqlscript.SplitAfter(text); split != "" {
		s.mustExec(split)
	}
	if isSetting.MatchString(text) {
		if err := s.exec(s.flight, text).err; err != nil {
			s.flightDiffers = true
		}
	}
}

// warned reports whether the last query has raised a warning in strict mode.
func (s *session) warned() bool {
	return s.column("SELECT @@warning_count")[0] != "0" && strings.Contains(s.column("SELECT @@sql_mode")[0], "STRICT")
}

// perturbTables empties the tables that a query names, except those whose rows cannot be deleted and inserted again unchanged.
func (s *session) perturbTables(query string) (p perturbation) {
	if slices.ContainsFunc(s.history, words("WITHOUT VALIDATION").MatchString) { // a row may be in the wrong partition
		return p
	}
	for _, name := range s.column(`SELECT table_name FROM information_schema.tables WHERE table_schema = DATABASE()
		AND table_type = 'BASE TABLE' AND table_name REGEXP '^[a-z_0-9]+$' AND table_name NOT IN (
			SELECT event_object_table FROM information_schema.triggers WHERE trigger_schema = DATABASE()
			UNION SELECT table_name FROM information_schema.referential_constraints WHERE constraint_schema = DATABASE()
			UNION SELECT referenced_table_name FROM information_schema.referential_constraints WHERE constraint_schema = DATABASE()
			UNION SELECT table_name FROM information_schema.columns WHERE table_schema = DATABASE() AND extra <> '')
		ORDER BY 1`) {
		if !words(name).MatchString(query) {
			continue
		}
		saved, empty := "sink.saved_"+name, "DELETE FROM `"+name+"`"
		save := fmt.Sprintf("CREATE TABLE %s IGNORE SELECT * FROM `%s`", saved, name)
		p.prepare = append(p.prepare, step{do: save, undo: []string{"DROP TABLE " + saved}})
		p.disturb = append(p.disturb, empty)
		p.restore = append(p.restore, empty, fmt.Sprintf("INSERT IGNORE INTO `%s` SELECT * FROM %s", name, saved))
	}
	return p
}
