package flightsql_test

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// connectAs returns a client of a user whose password is pw.
func connectAs(t *testing.T, user string) *client {
	c := dial(t)
	ctx, err := c.Client.AuthenticateBasicToken(t.Context(), user, "pw")
	require.NoError(t, err)
	return &client{t, c, ctx}
}

// Another connection can read a result, but only if it has the same user.
func TestResultIsReadableByItsUser(t *testing.T) {
	c := connect(t)
	c.exec("CREATE USER IF NOT EXISTS stranger IDENTIFIED BY 'pw'")
	info, err := c.Execute(c.ctx, "SELECT 42")
	require.NoError(t, err)
	stranger := connectAs(t, "stranger")
	r, err := stranger.DoGet(stranger.ctx, info.Endpoint[0].Ticket)
	require.Nil(t, r)
	require.Equal(t, codes.NotFound, status.Code(err))
	require.Equal(t, []string{"42"}, connect(t).rows(info, nil))
}

// A listing of tables has the columns that the user may read.
func TestTableSchemasFollowPrivileges(t *testing.T) {
	root := connect(t)
	for _, text := range []string{
		"CREATE DATABASE granted", "CREATE TABLE granted.part (a INT, b INT, c TEXT)", "CREATE TABLE granted.written (a INT)",
		"CREATE USER partial IDENTIFIED BY 'pw'", "GRANT SELECT (a, c), INSERT (b) ON granted.part TO partial",
		"GRANT INSERT ON granted.written TO partial",
	} {
		root.exec(text)
	}
	defer root.exec("DROP DATABASE granted")
	defer root.exec("DROP USER partial")
	c, db := connectAs(t, "partial"), "granted"
	info, err := c.GetTables(c.ctx, &flightsql.GetTablesOpts{DbSchemaFilterPattern: &db, IncludeSchema: true})
	require.NoError(t, err)
	r, err := c.DoGet(c.ctx, info.Endpoint[0].Ticket)
	require.NoError(t, err)
	defer r.Release()
	require.True(t, r.Next())
	columns := map[string]string{}
	for i := range int(r.Record().NumRows()) {
		schema, err := flight.DeserializeSchema(r.Record().Column(4).(*array.Binary).Value(i), memory.DefaultAllocator)
		require.NoError(t, err)
		table := r.Record().Column(2).ValueStr(i)
		columns[table] = ""
		for _, f := range schema.Fields() {
			columns[table] += f.Name
		}
	}
	require.Equal(t, map[string]string{"part": "ac", "written": ""}, columns)
}

// The client of a dropped account does not get the privileges of a later account with the same name.
func TestDroppedAccountDoesNotReturn(t *testing.T) {
	root := connect(t)
	root.exec("CREATE USER leaver IDENTIFIED BY 'pw'")
	defer root.exec("DROP USER leaver")
	c := connectAs(t, "leaver")
	c.exec("DO 1")
	for _, text := range []string{"DROP USER leaver", "CREATE USER leaver IDENTIFIED BY 'another'", "GRANT ALL ON *.* TO leaver"} {
		root.exec(text)
	}
	for range 3 { // later calls log in again, with the old password
		_, err := c.ExecuteUpdate(c.ctx, "DO (SELECT COUNT(*) FROM mysql.user)")
		require.Error(t, err)
	}
}
