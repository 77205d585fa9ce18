package mysqlimport

import (
	"database/sql"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCanonicalJSON(t *testing.T) {
	a, err := appendCanonicalJSON(nil, []byte(`{"n": 1e2, "dd": [1.50, {"b": 1, "a": "ü"}], "big": 12345678901234567890}`))
	require.NoError(t, err)
	b, err := appendCanonicalJSON(nil, []byte(`{"big":12345678901234567890,"dd":[1.5,{"a":"\u00fc","b":1}],"n":100.0}`))
	require.NoError(t, err)
	require.Equal(t, string(a), string(b))
	b, err = appendCanonicalJSON(nil, []byte(`{"big":12345678901234567891,"dd":[1.5,{"a":"ü","b":1}],"n":100.0}`))
	require.NoError(t, err)
	require.NotEqual(t, string(a), string(b))
}

func TestParseURL(t *testing.T) {
	s, err := ParseURL("mysql://me:p%40ss@db.example/shop,log")
	require.NoError(t, err)
	require.Equal(t, []string{"shop", "log"}, s.Databases)
	require.Equal(t, "db.example:3306", s.Server.Addr)
	require.Equal(t, "p@ss", s.Server.Passwd)
	for _, bad := range []string{
		"mysql:///shop", "postgres://me:secret@db/shop", "mysql://me:secret@db:x/shop", "mysql://me:secret@db/shop?ssl-mode=no",
	} {
		_, err := ParseURL(bad)
		require.Error(t, err, bad)
		require.NotContains(t, err.Error(), "secret")
	}
}

func TestLoadStatement(t *testing.T) {
	table := &table{db: "d", name: "t", columns: []column{
		{name: "a", kind: "int"}, {name: "b", kind: "blob"}, {name: "g", kind: "int", generated: true}, {name: "y", kind: "year"},
	}}
	require.Equal(t,
		"LOAD DATA LOCAL INFILE 'Reader::r' INTO TABLE `d`.`t` CHARACTER SET utf8mb4 (`a`, @v1, `y`) SET `b` = UNHEX(@v1)",
		table.loadStatement("r"))
	require.Equal(t, "SELECT `a`, HEX(`b`), CAST(`y` AS CHAR) FROM `d`.`t`", table.selectStatement())
	require.Equal(t, "1\\\t\\\n\\\\\\0\t\\N\n", string(appendRow(nil, []sql.RawBytes{[]byte("1\t\n\\\x00"), nil})))
}

func TestWithoutPassword(t *testing.T) {
	require.Equal(t, "GRANT USAGE ON *.* TO `b`@`%` WITH GRANT OPTION",
		withoutPassword("GRANT USAGE ON *.* TO `b`@`%` IDENTIFIED BY PASSWORD '*81F5' WITH GRANT OPTION"))
	require.Equal(t, "GRANT SELECT ON a.* TO b", withoutPassword("GRANT SELECT ON a.* TO b"))
}
