package flightsql_test

import (
	"context"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

func (c *client) connectionID() string { return c.query("SELECT CONNECTION_ID()")[0] }

// endSession kills a session and waits until it has ended.
func (c *client) endSession(id string) {
	c.exec("KILL " + id)
	c.awaitEnd(id)
}

func (c *client) awaitEnd(id string) {
	require.Eventually(c, func() bool {
		return len(c.query("SELECT id FROM information_schema.processlist WHERE id = "+id)) == 0
	}, time.Minute, time.Millisecond)
}

func TestOnlyUTF8IsAccepted(t *testing.T) {
	c := connect(t)
	for _, set := range []string{
		"NAMES latin1", "NAMES binary", "CHARACTER SET gbk", "character_set_client = ascii", "character_set_connection = latin1",
		"character_set_results = latin1", "collation_connection = latin1_bin",
	} {
		_, err := c.ExecuteUpdate(c.ctx, "SET "+set)
		require.Equal(t, codes.Unimplemented, status.Code(err), set)
		require.Equal(t, []string{"C3A9"}, c.query("SELECT HEX('é')"), set)
	}
	for _, set := range []string{"NAMES utf8", "NAMES utf8mb4 COLLATE utf8mb4_bin", "character_set_results = NULL"} {
		c.exec("SET " + set)
	}
}

func TestLostStateRefusesRequests(t *testing.T) {
	other := connect(t)
	other.exec("CREATE TABLE lost_state (n INT)")
	for _, text := range []string{
		"USE mysql", "SET time_zone = '+01:00'", "SET @a = 1", "DO @a := 1", "CREATE TEMPORARY TABLE own (n INT)",
		"DO GET_LOCK('lost_state', 0)", "PREPARE p FROM 'SELECT 1'", "SET TRANSACTION READ ONLY", "LOCK TABLES lost_state READ",
		"SET NAMES utf8mb4 COLLATE utf8mb4_bin",
	} {
		c := connect(t)
		id := c.connectionID()
		c.exec(text)
		other.endSession(id)
		for range 2 {
			_, err := c.ExecuteUpdate(c.ctx, "DO 1")
			require.Equal(t, codes.NotFound, status.Code(err), text)
		}
		_, err := c.CloseSession(c.ctx, &flight.CloseSessionRequest{})
		require.NoError(t, err)
		c.exec("DO 1")
	}
}

func TestPreparedUpdateSurvivesStatelessSession(t *testing.T) {
	c, other := connect(t), connect(t)
	c.exec("CREATE DATABASE elsewhere")
	c.exec("CREATE TABLE elsewhere.survivor (n INT)")
	c.exec("CREATE TABLE survivor (n INT)")
	c.exec("USE elsewhere")
	insert := c.prepared(c.Prepare(c.ctx, "INSERT INTO survivor VALUES (?)"))
	c.exec("USE test")
	c.exec("SET wait_timeout = 1000")
	require.NoError(t, c.begin().Commit(c.ctx))
	other.endSession(c.connectionID())
	require.Equal(t, codes.OK, c.update(insert, "1", "2"))
	require.Equal(t, []string{"1", "2"}, c.query("SELECT n FROM elsewhere.survivor ORDER BY n"))
	require.Empty(t, c.query("SELECT n FROM survivor"))
}

func TestSessionStartsOutsideTransactionInUTF8(t *testing.T) {
	root := connect(t)
	root.exec("CREATE TABLE initial (n INT)")
	root.exec("CREATE USER starter IDENTIFIED BY 'p'")
	root.exec("GRANT ALL ON test.* TO starter")
	root.exec("SET GLOBAL init_connect = 'SET NAMES latin1; START TRANSACTION'")
	defer root.exec("SET GLOBAL init_connect = DEFAULT")
	conn := dial(t)
	ctx, err := conn.Client.AuthenticateBasicToken(
		metadata.AppendToOutgoingContext(context.Background(), "database", "test"), "starter", "p")
	require.NoError(t, err)
	c := &client{t, conn, ctx}
	c.exec("INSERT INTO initial VALUES (CHAR_LENGTH('é'))")
	require.Equal(t, []string{"1"}, root.query("SELECT n FROM initial"))
}

func TestPendingReadOnlyRefusesWrites(t *testing.T) {
	c := connect(t)
	c.exec("CREATE TABLE read_only (n INT)")
	insert := c.prepared(c.Prepare(c.ctx, "INSERT INTO read_only VALUES (?)"))
	c.exec("SET TRANSACTION READ ONLY")
	require.NotEqual(t, codes.OK, c.ingest(into("read_only", ifExistsAppend), numbers(t, "1")))
	tx := c.begin()
	require.NotEqual(t, codes.OK, c.ingest(into("read_only", ifExistsAppend), numbers(t, "2")))
	require.NotEqual(t, codes.OK, c.update(insert, "3", "4"))
	require.NoError(t, tx.Commit(c.ctx))
	require.Empty(t, c.query("SELECT n FROM read_only"))
}

func TestVariablesDoNotChangeIngestionOrMetadata(t *testing.T) {
	other := connect(t)
	other.exec("CREATE DATABASE settings")
	for _, table := range []string{"`a_!1`", "`a_!2`", "`ab!3`"} {
		other.exec("CREATE TABLE settings." + table + " (n TINYINT)")
	}
	database, filter := "settings", `a\_!%`
	for _, set := range []string{
		"sql_select_limit = 0", "sql_mode = 'ANSI,NO_BACKSLASH_ESCAPES'", "sql_mode = ''", "sql_safe_updates = 1", "tidb_dml_type = bulk",
	} {
		c := connect(t)
		c.exec("USE settings")
		c.exec("SET " + set)
		require.Equal(t, []string{"def|settings|a_!1|BASE TABLE", "def|settings|a_!2|BASE TABLE"},
			c.rows(c.GetTables(c.ctx, &flightsql.GetTablesOpts{DbSchemaFilterPattern: &database, TableNameFilterPattern: &filter})), set)
		require.Equal(t, codes.OK, c.ingest(into("a_!1", ifExistsAppend), numbers(t, "1", "2")), set)
		require.Equal(t, codes.InvalidArgument, c.ingest(into("a_!1", ifExistsAppend), numbers(t, "3"), numbers(t, "300")), set)
		require.EqualValues(t, 2, other.exec("DELETE FROM settings.`a_!1`"), set)
	}
}

func TestSeparateSessionFollowsMainSession(t *testing.T) {
	c := connect(t)
	const settings = "SELECT DATABASE(), @@time_zone, @@sql_mode"
	for _, want := range [][3]string{{"mysql", "+05:30", "ANSI_QUOTES"}, {"test", "-01:00", ""}} {
		c.exec("USE " + want[0])
		c.exec("SET time_zone = '" + want[1] + "', sql_mode = '" + want[2] + "'")
		row := []string{want[0] + "|" + want[1] + "|" + want[2]}
		first, second := c.begin(), c.begin()
		require.Equal(t, row, c.rows(second.Execute(c.ctx, settings)))
		require.Equal(t, row, c.query(settings))
		require.NoError(t, second.Commit(c.ctx))
		require.NoError(t, first.Commit(c.ctx))
	}
}

func TestLastInsertIDSurvivesSession(t *testing.T) {
	c := connect(t)
	c.exec("CREATE TABLE numbered (id INT AUTO_INCREMENT PRIMARY KEY) AUTO_INCREMENT = 7")
	c.exec("INSERT INTO numbered VALUES ()")
	connect(t).endSession(c.connectionID())
	require.Equal(t, []string{"7"}, c.query("SELECT LAST_INSERT_ID()"))
	tx := c.begin()
	require.Equal(t, []string{"7"}, c.query("SELECT LAST_INSERT_ID()"), "in a separate session")
	require.NoError(t, tx.Rollback(c.ctx))
}

// State that a statement gives to a separate session neither reaches unrelated statements nor vanishes unnoticed.
func TestSeparateSessionKeepsNoState(t *testing.T) {
	c := connect(t)
	const settings = "SELECT DATABASE(), @@time_zone, @a"
	want, first := c.query(settings), c.begin()
	for _, text := range []string{"USE mysql", "SET time_zone = '+09:00'", "SET @a = 1", "CREATE TEMPORARY TABLE own (n INT)"} {
		_, err := c.ExecuteUpdate(c.ctx, text)
		require.Equal(t, codes.FailedPrecondition, status.Code(err), text)
		require.Equal(t, want, c.query(settings), text)

		second := c.begin()
		_, err = second.ExecuteUpdate(c.ctx, text)
		require.NoError(t, err, text)
		require.NoError(t, second.Commit(c.ctx))
		require.Equal(t, want, c.query(settings), text)
	}
	require.NoError(t, first.Commit(c.ctx))
}
