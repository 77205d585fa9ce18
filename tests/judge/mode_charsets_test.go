package judge

import (
	"io"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/assert"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestOtherCharacterSets shows that text keeps its meaning on its way into definitions, files and dumps. The expected values are
// MySQL's; with -judge, the test runs there.
func TestOtherCharacterSets(t *testing.T) {
	dsn := *judgeDSN
	if dsn == "" {
		dsn = testcluster.Start(t, testcluster.Options{}).DSN("")
	}
	for name, test := range map[string]func(*testing.T, *client){
		"table expressions": testLiteralsOfTableExpressions, "files": testFileInLatin1, "results": testCollationOfResult,
		"variables of files": testCharsetOfFileVariables,
	} {
		t.Run(name, func(t *testing.T) { newSite(t, dsn, *judgeDSN == "").session(func(c *client) { test(t, c) }) })
	}
}

func testLiteralsOfTableExpressions(t *testing.T, c *client) {
	for _, l := range []struct{ names, literal, text string }{
		{"latin1", "'\xE9'", "é"}, {"cp1251", "'\xE6'", "ж"}, {"gbk", "'\xD6\xD0'", "中"},
		{"latin1", "_latin1'\xE9'", "é"}, {"utf8mb4", "_latin1 0xE9", "é"},
	} {
		c.must("SET NAMES "+l.names, strings.ReplaceAll(`CREATE TABLE t (s VARCHAR(9), g VARCHAR(9) AS (CONCAT(s, ?)) STORED,
			d VARCHAR(9) DEFAULT (CONCAT(?, '')), KEY ((CONCAT(?, s))), CHECK (s <> ?))`, "?", l.literal),
			"SET NAMES utf8mb4", "ALTER TABLE t ADD n INT", "INSERT INTO t (s) VALUES ('x')")
		assert.Equal(t, "[1]", c.try(strings.ReplaceAll("SELECT g = 'x?' AND d = '?' FROM t", "?", l.text)), l)
		assert.Equal(t, "error 3819", c.try("INSERT INTO t (s) VALUES ('"+l.text+"')"), l)
		c.must("DROP TABLE t")
	}
}

func testFileInLatin1(t *testing.T, c *client) {
	const load = "LOAD DATA LOCAL INFILE 'Reader::latin1' INTO TABLE "
	mysql.RegisterReaderHandler("latin1", func() io.Reader { return strings.NewReader("a\nM\xFCller\n") })
	c.must("CREATE TABLE wide (s VARCHAR(9))", "CREATE TABLE narrow (s VARCHAR(9) CHARSET latin1)")
	for _, rest := range []string{"wide", "narrow", "wide CHARACTER SET utf8mb4", "wide (@s) SET s = @s"} {
		assert.Equal(t, "error 1300", c.try(load+rest), rest)
	}
	c.must(load+"narrow CHARACTER SET binary", load+"wide CHARACTER SET latin1")
	for _, table := range []string{"wide", "narrow"} {
		assert.Equal(t, "[aMüller]", c.try("SELECT GROUP_CONCAT(s ORDER BY s SEPARATOR '') FROM "+table))
	}
}

func testCharsetOfFileVariables(t *testing.T, c *client) {
	c.must("CREATE TABLE t (s VARCHAR(9), b BLOB)")
	for _, l := range []struct{ field, set, value string }{
		{"\xE9", "binary", "CONVERT(@x USING latin1)"}, {"é", "binary", "@x"}, {"\xE9", "latin1", "@x"},
		{"\xE9", "latin1", "IF(HEX(@x) = 'E9', TRIM(@x), '')"}, {"é", "latin1", "CONVERT(BINARY @x USING utf8mb4)"},
	} {
		mysql.RegisterReaderHandler("field", func() io.Reader { return strings.NewReader(strings.Repeat(l.field+"\n", 3)) })
		load := "LOAD DATA LOCAL INFILE 'Reader::field' INTO TABLE t CHARACTER SET " + l.set + " (@x) SET b = @x, s = " + l.value
		c.must("DELETE FROM t", strings.ReplaceAll(load, "@x", "@in_"+l.set)) // MySQL goes by the variable's previous type
		assert.Equal(t, "[é|"+l.field+"]", c.try("SELECT DISTINCT s, b FROM t"), l)
	}
}

func testCollationOfResult(t *testing.T, c *client) {
	c.must("ALTER DATABASE COLLATE utf8mb4_bin", "CREATE FUNCTION f(a CHAR(9)) RETURNS CHAR(9) DETERMINISTIC RETURN a")
	assert.Contains(t, c.try("SHOW CREATE FUNCTION f"), "RETURNS char(9) CHARSET utf8mb4 COLLATE utf8mb4_bin")
}
