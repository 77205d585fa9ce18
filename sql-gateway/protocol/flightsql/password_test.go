package flightsql_test

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// A client without a token cannot leave a transaction or other state in its session, so nothing of that can vanish at a reconnect.
func TestPasswordOnlyKeepsNoState(t *testing.T) {
	c := openChannel(t, byPasswordOnly)
	c.exec("CREATE TABLE halves (n INT PRIMARY KEY)")
	c.exec("CREATE PROCEDURE first_half() BEGIN START TRANSACTION; INSERT INTO halves VALUES (1); END")
	for _, text := range []string{
		"BEGIN", "START TRANSACTION READ ONLY", "SET autocommit = 0", "COMMIT AND CHAIN", "CALL first_half()", "USE mysql",
		"SET time_zone = '+01:00'", "SET @a = 1", "CREATE TEMPORARY TABLE halves (n INT)", "LOCK TABLES halves READ",
	} {
		require.Equal(t, codes.FailedPrecondition, c.code(text), text)
		_, err := c.prepared(c.Prepare(c.ctx, text)).ExecuteUpdate(c.ctx)
		require.Equal(t, codes.FailedPrecondition, status.Code(err), text)
		c.exec("INSERT INTO halves VALUES (1)")
		require.EqualValues(t, 1, connect(t).exec("DELETE FROM halves"), text)
	}
	options, err := flight.NewSessionOptionValues(map[string]any{"schema": "mysql"})
	require.NoError(t, err)
	_, err = c.SetSessionOptions(c.ctx, &flight.SetSessionOptionsRequest{SessionOptions: options})
	require.Equal(t, codes.FailedPrecondition, status.Code(err))
	require.Equal(t, []string{"test|(null)"}, c.query("SELECT DATABASE(), @a"))

	c.exec("USE test")
	require.Equal(t, codes.OK, c.update(c.prepared(c.Prepare(c.ctx, "INSERT INTO halves VALUES (?)")), "2", "3"))
	require.Equal(t, codes.OK, c.ingest(into("halves", ifExistsAppend), numbers(t, "4")))
	c.ctx = metadata.AppendToOutgoingContext(c.ctx, "database", "mysql")
	require.Equal(t, []string{"mysql|3"}, c.query("SELECT DATABASE(), COUNT(*) FROM test.halves"))
}

// Without a token, only requests that name a transaction join it. All of them fail after a reconnect.
func TestPasswordOnlyNamesItsTransaction(t *testing.T) {
	c := openChannel(t, byPasswordOnly)
	c.exec("CREATE TABLE unnamed (n INT)")
	const text = "INSERT INTO unnamed VALUES (?)"
	earlier := c.prepared(c.Prepare(c.ctx, text))
	session, tx, o := c.connectionID(), c.begin(), into("unnamed", ifExistsAppend)
	_, err := c.Prepare(c.ctx, text)
	require.Equal(t, codes.FailedPrecondition, status.Code(err))
	require.Equal(t, codes.FailedPrecondition, c.ingest(o, numbers(t, "1")))
	o.TransactionId = tx.ID()
	named := c.prepared(tx.Prepare(c.ctx, text))
	write := func(want codes.Code) {
		require.Equal(t, want, c.update(named, "2"))
		require.Equal(t, want, c.update(earlier, "3"))
		require.Equal(t, want, c.ingest(o, numbers(t, "4")))
	}
	write(codes.OK)
	c.disconnect(session)
	c.query("SELECT 1")
	write(codes.NotFound)
	require.Equal(t, codes.NotFound, status.Code(tx.Commit(c.ctx)))
	require.Empty(t, c.query("SELECT n FROM unnamed"))
}
