package flightsql_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/metadata"
)

// The header takes effect in any call, but repeating it does not undo USE.
func TestDatabaseHeaderAfterHandshake(t *testing.T) {
	conn := dial(t)
	token, err := conn.Client.AuthenticateBasicToken(t.Context(), "root", password)
	require.NoError(t, err)
	c := &client{t, conn, token}
	in := func(database string) { c.ctx = metadata.AppendToOutgoingContext(token, "database", database) }
	current := func() []string { return c.query("SELECT DATABASE()") }
	c.exec("CREATE DATABASE by_header")
	in("test")
	require.Equal(t, []string{"test"}, current())
	in("by_header")
	require.Equal(t, []string{"by_header"}, current())
	c.exec("USE test")
	require.Equal(t, []string{"test"}, current())
	in("missing")
	_, err = c.Execute(c.ctx, "SELECT 1")
	require.ErrorContains(t, err, "Unknown database 'missing'")
}
