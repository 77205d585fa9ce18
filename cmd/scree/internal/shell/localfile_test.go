package shell_test

import (
	"bytes"
	"context"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/cmd/scree/internal/shell"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// rewritingConn changes what a client sends, so that the server answers another statement than the user's.
type rewritingConn struct {
	net.Conn
	*strings.Replacer
}

func (c rewritingConn) Write(p []byte) (int, error) {
	return c.Conn.Write([]byte(c.Replace(string(p))))
}

// The shell sends a file only for the statement that names it, whatever the server asks for.
func TestOnlyNamedFilesAreSent(t *testing.T) {
	c, dir := testcluster.Start(t, testcluster.Options{}), t.TempDir()
	c.Exec("CREATE TABLE test.t (a INT)")
	load := func(name string) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte("1\n"), 0o600))
		return "LOAD DATA /* a comment */ local INFILE '" + filepath.Join(dir, name) + "' INTO TABLE test.t"
	}
	named, swapped := load("named"), load("other")
	harmless := "DO" + strings.Repeat(" ", len(named)-3) + "1"
	server := mysql.NewConfig()
	server.Net, server.Addr, server.User = "tcp", c.Gateway.Addr().String(), "root"
	server.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, addr)
		return rewritingConn{conn, strings.NewReplacer(harmless, named, swapped, named)}, err
	}
	run := func(text string) (string, error) {
		var out bytes.Buffer
		o := shell.Options{Server: server, Batch: true, NoNames: true, Execute: text, Out: &out, Err: io.Discard}
		err := shell.Run(t.Context(), o)
		return out.String(), err
	}
	for _, text := range []string{harmless, swapped, named + ";" + harmless} {
		_, err := run(text)
		require.ErrorContains(t, err, "is not registered", text)
	}
	out, err := run("SELECT COUNT(*) FROM test.t")
	require.NoError(t, err)
	require.Equal(t, "1\n", out)
}
