package judge

import (
	"testing"

	wireclient "github.com/go-mysql-org/go-mysql/client"
	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// testDeclaredParameters checks the types with which a prepare declares the parameters of statements. They are those of MySQL 8.4.
// TestSources covers the arguments of functions.
func testDeclaredParameters(t *testing.T, dsn string) {
	const integer, decimal, text = protocol.MYSQL_TYPE_LONGLONG, protocol.MYSQL_TYPE_NEWDECIMAL, protocol.MYSQL_TYPE_VAR_STRING
	config, err := mysql.ParseDSN(dsn)
	require.NoError(t, err)
	conn, err := wireclient.Connect(config.Addr, config.User, config.Passwd, "")
	require.NoError(t, err)
	defer conn.Close()
	for _, statement := range []string{
		"DROP DATABASE IF EXISTS judge_declared", "CREATE DATABASE judge_declared", "USE judge_declared",
		"CREATE TABLE t (id INT PRIMARY KEY, n BIGINT, price DECIMAL(9, 2), at DATETIME, s VARCHAR(9))",
	} {
		_, err := conn.Execute(statement)
		require.NoError(t, err)
	}
	for statement, want := range map[string][]byte{
		"SELECT id FROM t WHERE price = ? AND at = ? AND s = ? LIMIT ?":           {decimal, protocol.MYSQL_TYPE_DATETIME, text, integer},
		"UPDATE t SET n = CASE id WHEN ? THEN ? ELSE n END, price = price * ?":    {integer, integer, decimal},
		"INSERT INTO t (id, s) VALUES (?, ?) ON DUPLICATE KEY UPDATE n = n + ?":   {integer, text, integer},
		"DELETE FROM t WHERE (id, s) IN ((?, ?)) LIMIT ?":                         {integer, text, integer},
		"SELECT LAG(n, ?) OVER (), NTILE(?) OVER () FROM t WHERE n > ?":           {integer, integer, integer},
		"SELECT SUM(n) OVER (ROWS BETWEEN ? PRECEDING AND ? FOLLOWING), ? FROM t": {integer, integer, text},
		"SELECT LEAST(?, n, CAST(n AS UNSIGNED)) FROM t":                          {integer},
		"SET @next = ? + 1": {integer},
	} {
		for range 2 { // the second prepare reuses the description of the first
			stmt, err := conn.Prepare(statement)
			require.NoError(t, err, statement)
			var got []byte
			for _, f := range must(stmt.GetParamFields()) {
				got = append(got, f.Type)
			}
			assert.Equal(t, want, got, statement)
			require.NoError(t, stmt.Close())
		}
	}
}
