package sql

import (
	"context"
	"database/sql"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// copyTables is how many random tables TestCopies makes.
const copyTables = 60

// TestCopies makes random tables and views, and makes them again from what SHOW CREATE prints, in another database. The copies must
// print the same, be the same to information_schema, and fill rows with the defaults that the original statements name. Views must
// read the tables beside them.
func TestCopies(t *testing.T) {
	parallelSlow(t)
	conn := connect(t, server(t), "DROP DATABASE IF EXISTS script", "DROP DATABASE IF EXISTS copy",
		"CREATE DATABASE script DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin",
		"CREATE DATABASE copy DEFAULT CHARACTER SET latin1 COLLATE latin1_bin")
	c := &copier{conn: conn}
	for seed := range uint64(copyTables) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			c.T = t
			c.table(randomTable(fmt.Sprint(seed), rand.New(rand.NewPCG(seed, 1))))
		})
	}
}

type copier struct {
	*testing.T
	conn *sql.Conn
}

func (c *copier) exec(stmt string) {
	c.Helper()
	sqltest.Exec(c, c.conn, stmt)
}

func (c *copier) rows(query string) []string {
	c.Helper()
	rows, err := tpch.Rows(context.Background(), c.conn, query)
	require.NoError(c, err, query)
	return rows
}

// created is what SHOW CREATE prints in a database.
func (c *copier) created(db, kind, name string) string {
	c.Helper()
	c.exec("USE " + db)
	return sqltest.Query(c, c.conn, "SHOW CREATE "+kind+" "+sqlquote.Identifier(name)).First(c).NotNull(c).Rows[0][1].String
}

func (c *copier) table(tbl *tableSample) {
	c.exec("USE script")
	c.exec("SET timestamp = 1700000000")
	c.exec(tbl.create())
	c.insertDefaults("script", tbl)
	if *judge != "" {
		return // it confirms the defaults; MariaDB's own texts lose those of binary columns
	}
	text := c.created("script", "TABLE", tbl.name)
	c.exec("USE copy")
	c.exec(text)
	require.Equal(c, text, c.created("copy", "TABLE", tbl.name), tbl.create())
	c.compareSchema(tbl.name)
	c.insertDefaults("copy", tbl)
	c.view(tbl)
	c.exec("DROP TABLE script." + sqlquote.Identifier(tbl.name) + ", copy." + sqlquote.Identifier(tbl.name))
}

func (c *copier) insertDefaults(db string, tbl *tableSample) {
	c.Helper()
	c.exec(fmt.Sprintf("INSERT INTO %s.%s () VALUES ()", db, sqlquote.Identifier(tbl.name)))
	require.Equal(c, []string{tbl.defaults()}, c.rows(fmt.Sprintf("SELECT %s FROM %s.%s", tbl.shown(), db, sqlquote.Identifier(tbl.name))), tbl.create())
}

func (c *copier) compareSchema(name string) {
	for _, query := range []string{
		"SELECT column_name, ordinal_position, column_default, is_nullable, column_type, character_set_name, collation_name, column_key, extra, " +
			"column_comment FROM information_schema.columns WHERE table_schema = '%s' AND table_name = %s ORDER BY ordinal_position",
		"SELECT index_name, non_unique, seq_in_index, column_name, sub_part, index_comment FROM information_schema.statistics " +
			"WHERE table_schema = '%s' AND table_name = %s ORDER BY index_name, seq_in_index",
		"SELECT table_collation, table_comment FROM information_schema.tables WHERE table_schema = '%s' AND table_name = %s",
	} {
		require.Equal(c, c.rows(fmt.Sprintf(query, "script", literal(name))), c.rows(fmt.Sprintf(query, "copy", literal(name))))
	}
}

// view makes one on the table, copies it, and changes the copy's table alone.
func (c *copier) view(tbl *tableSample) {
	text := "a'b\\c\n%_"
	c.exec("USE script")
	c.exec(fmt.Sprintf("CREATE VIEW `v``1` AS WITH x AS (SELECT *, 1 + 2 FROM %s) SELECT x.*, %s AS `te``xt`, (SELECT COUNT(*) FROM script.%s) AS n FROM x",
		sqlquote.Identifier(tbl.name), literal(text), sqlquote.Identifier(tbl.name)))
	create := c.created("script", "VIEW", "v`1")
	c.exec("USE copy")
	c.exec(create)
	require.Equal(c, create, c.created("copy", "VIEW", "v`1"))
	c.exec("DELETE FROM copy." + sqlquote.Identifier(tbl.name))
	require.Equal(c, []string{"1\t1"}, c.rows("SELECT n, `te``xt` = "+literal(text)+" FROM script.`v``1`"))
	require.Equal(c, []string{"0"}, c.rows("SELECT COUNT(*) FROM copy.`v``1`"))
	c.exec("DROP VIEW script.`v``1`, copy.`v``1`")
}

// tableSample is a random table.
type tableSample struct {
	name, comment, options string
	columns                []columnSample
	indexes                []string
}

// columnSample is a column with the row that its default makes: shown is an expression over the column, and value its result.
type columnSample struct {
	name, def, comment string
	shown, value       string
}

func (s *tableSample) create() string {
	lines := make([]string, 0, len(s.columns)+len(s.indexes))
	for _, c := range s.columns {
		lines = append(lines, fmt.Sprintf("%s %s COMMENT %s", sqlquote.Identifier(c.name), c.def, literal(c.comment)))
	}
	return fmt.Sprintf("CREATE TABLE %s (%s) %s COMMENT=%s", sqlquote.Identifier(s.name), strings.Join(append(lines, s.indexes...), ", "), s.options, literal(s.comment))
}

func (s *tableSample) shown() string {
	parts := make([]string, len(s.columns))
	for i, c := range s.columns {
		parts[i] = c.shown
	}
	return strings.Join(parts, ", ")
}

func (s *tableSample) defaults() string {
	parts := make([]string, len(s.columns))
	for i, c := range s.columns {
		parts[i] = c.value
	}
	return strings.Join(parts, "\t")
}

func literal(s string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `\'`, "\x00", `\0`).Replace(s) + "'"
}

func randomTable(prefix string, rng *rand.Rand) *tableSample {
	s := &tableSample{
		name:    prefix + randomText(rng, 6),
		comment: randomText(rng, 12),
		options: pick(rng, "", "DEFAULT CHARSET=latin1", "COLLATE=utf8mb4_general_ci", "DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_unicode_ci"),
	}
	for i := range 1 + rng.IntN(6) {
		c := randomColumn(rng)
		c.name, c.comment = fmt.Sprintf("%d%s", i, randomText(rng, 4)), randomText(rng, 8)
		c.shown = strings.ReplaceAll(c.shown, "?", sqlquote.Identifier(c.name))
		if rng.IntN(4) == 0 {
			s.indexes = append(s.indexes, fmt.Sprintf("%s %s (%s) COMMENT %s", pick(rng, "KEY", "UNIQUE KEY"),
				sqlquote.Identifier(fmt.Sprintf("%d%s", i, randomText(rng, 4))), sqlquote.Identifier(c.name), literal(randomText(rng, 5))))
		}
		s.columns = append(s.columns, c)
	}
	return s
}

func pick[T any](rng *rand.Rand, list ...T) T { return list[rng.IntN(len(list))] }

// randomText has what quoting can get wrong. It ends with a letter: names may not end with a space.
func randomText(rng *rand.Rand, most int) string {
	var b strings.Builder
	for range rng.IntN(most) {
		b.WriteString(pick(rng, "a", "B", "'", `"`, "`", `\`, `\n`, "\n", "\r", "\t", " ", "%", "_", ";", "--", "/*", "ü", "漢", "?", "0x41"))
	}
	return b.String() + pick(rng, "x", "y", "z")
}

// randomColumn has a default of one of many kinds, or none.
func randomColumn(rng *rand.Rand) columnSample {
	n := rng.IntN(100)
	text, ascii := randomText(rng, 8), strings.Map(func(r rune) rune {
		if r > '~' {
			return 'u'
		}
		return r
	}, randomText(rng, 8))
	bytes := make([]byte, 4)
	for i := range bytes {
		bytes[i] = byte(rng.Uint32())
	}
	elem := strings.ReplaceAll(text, ",", "")
	hexText := func(s string) string { return strings.ToUpper(hex.EncodeToString([]byte(s))) }
	plain := func(def, value string) columnSample { return columnSample{def: def, shown: "?", value: value} }
	printed := func(def, value string) columnSample { return columnSample{def: def, shown: "CONCAT(?)", value: value} }
	coded := func(def, value string) columnSample {
		return columnSample{def: def, shown: "HEX(?)", value: hexText(value)}
	}
	return pick(rng,
		plain("INT", `\N`),
		plain("VARCHAR(9) DEFAULT NULL", `\N`),
		plain(fmt.Sprintf("INT NOT NULL DEFAULT %d", n), fmt.Sprint(n)),
		plain(fmt.Sprintf("TINYINT DEFAULT -%d", n+1), fmt.Sprint(-n-1)),
		plain(fmt.Sprintf("BIGINT UNSIGNED DEFAULT 0x%X", n), fmt.Sprint(n)),
		printed(fmt.Sprintf("INT(6) ZEROFILL DEFAULT '%d'", n), fmt.Sprintf("%06d", n)),
		plain(fmt.Sprintf("DECIMAL(8,3) DEFAULT %d.5", n), fmt.Sprintf("%d.500", n)),
		plain(fmt.Sprintf("DOUBLE DEFAULT %d.25", n), fmt.Sprintf("%d.25", n)),
		printed("FLOAT(7,2) DEFAULT 1.5", "1.50"),
		plain("DOUBLE(7,0) DEFAULT 12", "12"),
		plain("BOOL DEFAULT TRUE", "1"),
		plain("YEAR DEFAULT 1999", "1999"),
		plain("DATE DEFAULT '2024-2-29'", "2024-02-29"),
		plain("DATETIME(3) DEFAULT '2024-02-29 1:2:3.5'", "2024-02-29 01:02:03.500"),
		plain("TIME(1) DEFAULT '-1:2:3'", "-01:02:03.0"),
		plain("TIMESTAMP NULL DEFAULT '2024-02-29 01:02:03'", "2024-02-29 01:02:03"),
		plain("TIMESTAMP(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6) ON UPDATE CURRENT_TIMESTAMP(6)", "2023-11-14 22:13:20.000000"),
		plain("DATETIME DEFAULT NOW()", "2023-11-14 22:13:20"),
		columnSample{def: "BIT(9) DEFAULT b'101000001'", shown: "? + 0", value: "321"},
		coded("VARCHAR(60) DEFAULT "+literal(ascii), ascii),
		coded("VARCHAR(60) CHARACTER SET utf8mb4 DEFAULT "+literal(text), text),
		coded("VARCHAR(60) CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci DEFAULT x'"+hexText(text)+"'", text),
		coded("VARCHAR(60) CHARACTER SET latin1 NOT NULL DEFAULT "+literal(ascii), ascii),
		coded("CHAR(60) DEFAULT "+literal("\x00"+ascii), "\x00"+ascii),
		coded("BINARY(6) DEFAULT 0x"+hexText(string(bytes)), string(bytes)+"\x00\x00"),
		coded("VARBINARY(60) NOT NULL DEFAULT x'"+hexText(string(bytes))+"'", string(bytes)),
		coded("VARBINARY(60) DEFAULT "+literal(ascii), ascii),
		coded("VARBINARY(60) DEFAULT ''", ""),
		coded(fmt.Sprintf("ENUM('p',%s,'q') CHARACTER SET utf8mb4 DEFAULT %s", literal(elem), literal(elem)), elem),
		coded("ENUM('p','q') CHARACTER SET binary DEFAULT 0x71", "q"),
		coded(fmt.Sprintf("SET('p',%s,'q') CHARACTER SET utf8mb4 NOT NULL DEFAULT %s", literal(elem), literal("q,"+elem)), elem+",q"),
	)
}
