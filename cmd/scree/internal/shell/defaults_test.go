package shell_test

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/cmd/scree/internal/shell"
	"github.com/scree-db/scree/sql-gateway/files/fileimport"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// Global defaults and init_connect neither lose nor change what files and scripts import, nor hide what went wrong.
func TestGlobalDefaults(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE USER u", "GRANT ALL ON test.* TO u", "CREATE TABLE test.n (b DECIMAL(5,2))", "CREATE TABLE test.d (a TINYINT)",
		"SET GLOBAL autocommit = 0, GLOBAL completion_type = 'RELEASE', GLOBAL sql_select_limit = 1, GLOBAL max_error_count = 0, "+
			"GLOBAL sql_notes = 0, GLOBAL sql_mode = 'NO_BACKSLASH_ESCAPES', GLOBAL init_connect = 'SET NAMES latin1'")
	server := mysql.NewConfig()
	server.Net, server.Addr, server.User = "tcp", c.Gateway.Addr().String(), "u"
	load := func(table string, mode fileimport.Mode, text string) error {
		path := filepath.Join(t.TempDir(), "t.csv")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		o := fileimport.Options{Server: server, Database: "test", Table: table, Mode: mode}
		o.Files, o.Survey.Header = []tabular.File{tabular.OnDisk(path)}, tabular.WithHeader
		plan, err := fileimport.Plan(t.Context(), o)
		require.NoError(t, err)
		return plan.Import(t.Context(), o)
	}
	script := func(dump bool, text string) (string, error) {
		var out bytes.Buffer
		err := shell.Run(t.Context(), shell.Options{
			Server: server, Batch: true, Raw: true, NoNames: true, Dump: dump, Input: io.NopCloser(strings.NewReader(text)),
			Out: &out, Err: &out,
		})
		return out.String(), err
	}
	prints := func(dump bool, text, want string) {
		t.Helper()
		out, err := script(dump, text)
		require.NoError(t, err)
		require.Equal(t, want, out)
	}

	const file = "Łódź\nC:\\dir\n"
	require.NoError(t, load("t", fileimport.Create, file))
	require.NoError(t, load("t", fileimport.Append, file))
	prints(false, "SELECT `Łódź`, 'Ł' FROM test.t", "C:\\dir\tŁ\nC:\\dir\tŁ\n")
	require.ErrorContains(t, load("n", fileimport.Append, "b\n1.005\n2\n5%\n"), "5% in line 4")

	prints(true, "DROP TABLE IF EXISTS test.none;\nINSERT INTO test.d VALUES (300);",
		"Warnings: 1\nWarning (code 1264) at line 2: Out of range value for column 'a' at row 1\n")
	prints(true, "SET autocommit = 0; INSERT INTO test.d VALUES (1); COMMIT; SET sql_mode = @@sql_mode; SET @a = 1;", "")
	prints(true, "UPDATE test.d SET a = 1 WHERE a = 5; SELECT ROW_COUNT();",
		"0\nThe warnings of line 1 are unknown: reading them would change ROW_COUNT() or FOUND_ROWS()\n")
	for _, begin := range []string{"START TRANSACTION", "SET autocommit = 0"} {
		_, err := script(true, begin+"; INSERT INTO test.d VALUES (2);")
		require.ErrorContains(t, err, "ends in an open transaction")
	}
	prints(false, "BEGIN; INSERT INTO test.d VALUES (3)",
		"Warning: the session ended in an open transaction, so its changes were rolled back\n")
	prints(false, "BEGIN; SELECT a FROM test.d ORDER BY a", "1\n127\n")

	server.Params = map[string]string{"autocommit": "0"}
	require.ErrorContains(t, load("lost", fileimport.Create, file), "only 0 were committed")
}
