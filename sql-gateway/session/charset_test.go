package session_test

import (
	"context"
	"database/sql"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// Clients with other character sets send and receive text in their own encoding, including names, parameters and binary data.
func TestClientCharsets(t *testing.T) {
	parallel(t)
	for _, c := range []struct{ set, text, utf8 string }{
		{"latin1", "caf\xe9\x80", "café€"},
		{"gbk", "\xd6\xd0\xbf\\", "中縗"}, // the second character ends in a backslash byte
		{"sjis", "\x83\\\xb1", "ソｱ"},
		{"cp1251", "\xdf", "Я"},
	} {
		t.Run(c.set, func(t *testing.T) {
			conn, err := open(t, "").Conn(context.Background())
			require.NoError(t, err)
			defer conn.Close()
			exec := func(text string, args ...any) {
				_, err := conn.ExecContext(context.Background(), text, args...)
				require.NoError(t, err, "%q", text)
			}
			exec("create table t (s varchar(20) collate utf8mb4_bin, b blob)")
			exec("set names " + c.set)
			exec("insert into t values ('"+c.text+"', '"+c.text+"'), (?, ?)", c.text, c.text)
			exec("insert into t values ('" + c.text + "', _binary'" + c.text + "')")
			rows, err := conn.QueryContext(context.Background(),
				"select s, b, hex(s), '"+c.text+"' as `"+c.text+"` from t where s = '"+c.text+"'")
			require.NoError(t, err)
			names, err := rows.Columns()
			require.NoError(t, err)
			require.Equal(t, c.text, names[3])
			n := 0
			for ; rows.Next(); n++ {
				var s, b, hex, literal string
				require.NoError(t, rows.Scan(&s, &b, &hex, &literal))
				require.Equal(t, []string{c.text, c.text, c.text}, []string{s, b, literal})
			}
			require.NoError(t, rows.Err())
			require.Equal(t, 3, n)
			exec("set names utf8mb4")
			require.Equal(t, c.utf8, sqltest.Value[string](t, conn, "select s from t limit 1"))
			_, err = conn.ExecContext(context.Background(), "select * from `"+c.utf8+"`")
			require.ErrorContains(t, err, c.utf8)
		})
	}
}

// Bytes that are invalid in the client's character set are stored unchanged in binary columns, and rejected by text columns.
func TestInvalidBytesInClientCharset(t *testing.T) {
	parallel(t)
	conn, err := open(t, "").Conn(context.Background())
	require.NoError(t, err)
	defer conn.Close()
	mustExec(t, execer{conn}, "create table t (b blob, s varchar(9))")
	mustExec(t, execer{conn}, "set names gbk")
	mustExec(t, execer{conn}, "insert into t (b) values ('\xff\xd8\xff\\0')")
	require.Equal(t, "FFD8FF00", sqltest.Value[string](t, conn, "select hex(b) from t"))
	_, err = conn.ExecContext(context.Background(), "insert into t (s) values ('\xff')")
	requireCode(t, 1366, err)
}

type execer struct{ *sql.Conn }

func (e execer) Exec(text string, args ...any) (sql.Result, error) {
	return e.ExecContext(context.Background(), text, args...)
}
