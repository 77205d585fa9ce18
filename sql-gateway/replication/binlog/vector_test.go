package binlog

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

func TestVectorForms(t *testing.T) {
	index := syntax.Hide(", VECTOR KEY (e)", 0)
	logged := "CREATE TABLE t (e " + syntax.StandIn("longblob", "vector(3)", 0) + index + ")"
	for _, c := range []struct {
		client    Client
		mariaDB   bool
		statement string
		typ       byte
	}{
		{Client{Library: "libmysql", Version: "8.4.2"}, false, logged, column.TypeBlob},
		{Client{Library: "libmysql", Version: "9.7.0"}, false, "CREATE TABLE t (e vector(3)" + index + ")", column.TypeMySQLVector},
		{Client{Library: "libmysql", Version: "10.11.6"}, true, "CREATE TABLE t (e varbinary(12)" + index + ")", column.TypeMySQLVector},
		{Client{Library: "go-mysql", Version: "1.0"}, false, logged, column.TypeMySQLVector},
	} {
		form := c.client.vectorForm(c.mariaDB)
		require.Len(t, form.statement(logged), len(logged))
		require.Equal(t, c.statement, strings.TrimSpace(form.statement(logged)))
		require.Equal(t, c.typ, form.columnType(column.TypeMySQLVector))
	}
}
