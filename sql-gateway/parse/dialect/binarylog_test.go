package dialect

import (
	"testing"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/stretchr/testify/require"
)

func TestBinaryLogStatements(t *testing.T) {
	events := parseOrNil("SHOW BINLOG EVENTS IN 'binlog.000002' FROM 198 LIMIT 2, 5").(*ast.ShowStmt)
	where, rows := ShowClauses(events)
	require.Nil(t, where)
	require.Equal(t, ShowRange{File: "binlog.000002", Position: 198, Offset: 2, Count: 5}, rows)
	require.Equal(t, ShowLogEvents, parseOrNil("show binlog events").(*ast.ShowStmt).Tp)
	require.False(t, parseOrNil("PURGE BINARY LOGS TO 'binlog.000002'").(*PurgeLogsStmt).Before)
	require.True(t, parseOrNil("purge master logs before now() - interval 3 day;").(*PurgeLogsStmt).Before)
	for _, text := range []string{
		"show binlog events in", "show binlog events in x", "show binlog events from x",
		"show binlog events limit", "show binlog events limit 1 2",
		"purge binary logs", "purge binary logs to", "purge binary logs to 'a', 'b'", "purge binary logs since 'a'",
	} {
		require.Nil(t, parseOrNil(text), text)
	}
}

func TestRowFormat(t *testing.T) {
	for from, want := range map[string]string{
		"SET SESSION binlog_format = ROW":          "SET SESSION binlog_format = 'ROW'",
		"set a = 1, @@binlog_format := row, b = 2": "set a = 1, @@binlog_format := 'ROW', b = 2",
		"set @a = row(1, 2)":                       "",
	} {
		out, changed, err := rewriteClauses(from, 0)
		require.NoError(t, err)
		require.Equal(t, want != "", changed, from)
		require.Equal(t, want, out)
	}
}
