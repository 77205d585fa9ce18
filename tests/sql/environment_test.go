package sql

import (
	"cmp"
	"database/sql"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqlscript"
)

// systemZone is the process's time zone in all tests of this package. Its daylight saving shift is half an hour.
const systemZone = "Australia/Lord_Howe"

// environment is the default collation and time zone that a script starts with.
type environment struct{ name, collation, zone string }

var (
	plainEnvironment  = environment{"plain", "utf8mb4_bin", "+00:00"}
	otherEnvironments = []environment{
		{"session-zone", "utf8mb4_0900_ai_ci", "America/New_York"},
		{"system-zone", "utf8mb4_general_ci", "SYSTEM"},
	}
)

// TestScriptsInOtherEnvironments runs the scripts with case-insensitive collations, in time zones with daylight saving time. A
// block must return its usual result unless testdata/sql/environments overrides it. To record the overrides, run MySQL for the
// blocks that it supports, then Scree for the rest:
//
//	go test ./tests/sql -run OtherEnvironments -rewrite -judge 'root@tcp(127.0.0.1:3306)/'
//	go test ./tests/sql -run OtherEnvironments -rewrite
func TestScriptsInOtherEnvironments(t *testing.T) {
	parallelSlow(t)
	db := server(t)
	db.SetMaxIdleConns(0) // a reused connection would keep its temporary tables
	paths, err := filepath.Glob("../../testdata/sql/*.sql")
	require.NoError(t, err)
	for _, env := range otherEnvironments {
		t.Run(env.name, func(t *testing.T) {
			for _, path := range paths {
				t.Run(filepath.Base(path), func(t *testing.T) { checkEnvironment(t, db, env, path) })
			}
		})
	}
}

// block is a block of a script with its expected and actual results.
type block struct {
	key, pos      string // the key survives changes to other blocks
	ours          bool
	expected, got string
}

// override is the expected result of a block in another environment.
type override struct {
	From  string   `json:"from"` // "judge" or "ours"
	Lines []string `json:"lines"`
}

func checkEnvironment(t *testing.T, db *sql.DB, env environment, path string) {
	file := filepath.Join(filepath.Dir(path), "environments", env.name, strings.TrimSuffix(filepath.Base(path), ".sql")+".json")
	overrides := map[string]override{}
	if text, err := os.ReadFile(file); !errors.Is(err, fs.ErrNotExist) {
		require.NoError(t, errors.Join(err, json.Unmarshal(text, &overrides)))
	}
	blocks := env.run(t, db, path)
	if flag.Lookup("rewrite").Value.String() == "true" {
		writeOverrides(t, file, record(t, db, path, blocks, overrides))
	}
	for _, b := range blocks {
		o, overridden := overrides[b.key]
		if overridden {
			b.expected = strings.Join(o.Lines, "\n") + "\n"
		}
		if *judge == "" || o.From == "judge" {
			require.Equal(t, b.expected, b.got, b.pos)
		}
	}
}

// record updates the overrides that the server under test is responsible for, and returns them all.
func record(t *testing.T, db *sql.DB, path string, blocks []block, overrides map[string]override) map[string]override {
	lines := func(b block) []string { return strings.Split(strings.TrimSuffix(b.got, "\n"), "\n") }
	if *judge == "" {
		for _, b := range blocks {
			if overrides[b.key].From == "ours" || b.ours && b.got != b.expected {
				overrides[b.key] = override{"ours", lines(b)}
			}
		}
		return overrides
	}
	clear(overrides)
	for i, plain := range plainEnvironment.run(t, db, path) {
		if b := blocks[i]; b.got != plain.got && plain.got == plain.expected {
			overrides[b.key] = override{"judge", lines(b)}
		} else if b.got != plain.got { // the script's expected result is not the oracle's
			overrides[b.key] = override{From: "ours"}
		}
	}
	return overrides
}

func writeOverrides(t *testing.T, file string, overrides map[string]override) {
	if len(overrides) == 0 {
		require.NoError(t, os.RemoveAll(file))
		return
	}
	text, err := json.MarshalIndent(overrides, "", " ")
	require.NoError(t, err)
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
	require.NoError(t, os.WriteFile(file, append(text, '\n'), 0o644))
}

// run runs a script in a new database.
func (env environment) run(t *testing.T, db *sql.DB, path string) (blocks []block) {
	conn := connect(t, db, "DROP DATABASE IF EXISTS script", "CREATE DATABASE script COLLATE "+env.collation)
	zone := env.zone
	if zone == "SYSTEM" && *judge != "" {
		zone = systemZone
	}
	_, err := conn.ExecContext(t.Context(), fmt.Sprintf("SET time_zone = '%s', collation_connection = %s", zone, env.collation))
	require.NoError(t, err)
	seen := map[string]int{}
	datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string {
		var out strings.Builder
		b := block{pos: d.Pos, ours: d.Cmd == "ours", expected: d.Expected}
		if !b.ours || *judge == "" {
			for _, stmt := range sqlscript.Statements(d.Input) {
				sqlscript.Answer(&out, conn, stmt)
			}
		}
		seen[d.Input]++
		b.key = fmt.Sprintf("%.50s [%08x %d]", d.Input, crc32.ChecksumIEEE([]byte(d.Input)), seen[d.Input])
		b.got = cmp.Or(out.String(), d.Expected)
		blocks = append(blocks, b)
		return d.Expected
	})
	return blocks
}
