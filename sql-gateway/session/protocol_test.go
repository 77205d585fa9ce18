package session_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// Preparing a statement with a result set returns its columns, because clients allocate their buffers from them.
func TestPreparedColumns(t *testing.T) {
	parallel(t)
	db := open(t, "")
	sqltest.Exec(t, db, "create table t (id int primary key, a varchar(9))", "create view v as select id from t")
	name := sqltest.Value[string](t, db, "select database()")
	ctx := context.Background()
	ses := serverOf(t).gw.NewSession()
	defer ses.Close()
	require.NoError(t, ses.Use(ctx, name))
	for text, want := range map[string]string{
		"select id, a from t limit ?, ?":                                          "id a",
		"select id from t where a = ? order by 1 limit ?":                         "id",
		"select id from t union select ? limit ?":                                 "id",
		"(select id from t limit ?) union all (select a from t limit 2)":          "id",
		"select (select a from t order by id limit ?) x":                          "x",
		"select table_name from information_schema.tables where table_schema = ?": "TABLE_NAME",
		"show tables":                  "Tables_in_" + name,
		"show full columns from t":     "Field Type Collation Null Key Default Extra Privileges Comment",
		"show create view v":           "View Create View character_set_client collation_connection",
		"show create table t":          "Table Create Table",
		"show variables like ?":        "Variable_name Value",
		"describe t":                   "Field Type Null Key Default Extra",
		"explain select * from t":      "id select_type table partitions type possible_keys key key_len ref rows filtered Extra",
		"explain format=json select 1": "EXPLAIN",
		"check table t":                "Table Op Msg_type Msg_text",
		"checksum table t":             "Table Checksum",
		"insert into t values (?, ?)":  "",
		"begin":                        "",
	} {
		p, err := ses.Prepare(ctx, text)
		require.NoError(t, err, text)
		var names []string
		for _, c := range p.Columns() {
			names = append(names, c.Name)
		}
		require.Equal(t, want, strings.Join(names, " "), text)
		p.Close()
	}
	for _, text := range []string{"show create table nope", "select nope from t limit ?", "show tables from nope"} {
		_, err := ses.Prepare(ctx, text)
		require.Error(t, err, text)
	}
}

// The character set of the handshake has the same effect as SET NAMES.
func TestHandshakeCharset(t *testing.T) {
	parallel(t)
	for _, c := range []struct{ collation, want string }{
		{"utf8mb4_unicode_ci", "utf8mb4 utf8mb4 utf8mb4 utf8mb4_unicode_ci"},
		{"utf8_general_ci", "utf8mb3 utf8mb3 utf8mb3 utf8mb3_general_ci"},
		{"latin1_swedish_ci", "latin1 latin1 latin1 latin1_swedish_ci"},
	} {
		var client, results, connection, collation string
		require.NoError(t, open(t, "?collation="+c.collation).QueryRow(
			"select @@character_set_client, @@character_set_results, @@character_set_connection, @@collation_connection",
		).Scan(&client, &results, &connection, &collation))
		require.Equal(t, c.want, fmt.Sprint(client, " ", results, " ", connection, " ", collation))
	}
}

// COM_FIELD_LIST returns the same defaults as MariaDB does for these columns.
func TestFieldList(t *testing.T) {
	parallel(t)
	db := open(t, "")
	_, err := db.Exec(`create table t (i int not null primary key, j int default 5, v varchar(10) not null default 'x', ` +
		`n varchar(10), z varchar(10) not null,
		d datetime default current_timestamp, dd date default '2020-01-02', dc decimal(10,2) default 1.5, ` +
		`e enum('a','b') default 'b', f double default 1.25)`)
	require.NoError(t, err)
	name := sqltest.Value[string](t, db, "select database()")
	ctx := context.Background()
	ses := serverOf(t).gw.NewSession()
	defer ses.Close()
	require.NoError(t, ses.Use(ctx, name))
	list := func(pattern string) string {
		cols, err := ses.Columns(ctx, "t", pattern)
		require.NoError(t, err)
		var out []string
		for _, c := range cols {
			def := "-"
			if c.Default != nil {
				def = string(c.Default)
			}
			out = append(out, c.Name+"="+def)
		}
		return strings.Join(out, " ")
	}
	require.Equal(t, "i=0 j=5 v=x n=- z= d=- dd=2020-01-02 dc=1.50 e=b f=1.25", list(""))
	require.Equal(t, "d=- dd=2020-01-02 dc=1.50", list("D%"))
	require.Empty(t, list("x_"))
}
