package judge

import (
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// testBinaryRoundTrips reads the bytes of each column with SET NAMES binary, and writes them back as dump programs do.
func testBinaryRoundTrips(c *client) {
	for column, raw := range map[string]string{
		"CHAR(1) CHARSET latin1": "\xe9", "TEXT CHARSET gbk": "\xa8\xa6", "CHAR(1) CHARSET utf16": "\x00\xe9",
		"ENUM('é') CHARSET latin1": "\xe9", "SET('é') CHARSET latin1": "\xe9", "CHAR(1) CHARSET utf8mb4": "é",
	} {
		c.must("CREATE TABLE trip (s "+column+")", "INSERT INTO trip VALUES ('é')",
			"SET NAMES binary", "INSERT INTO trip VALUES ('"+raw+"'), (_binary'"+raw+"')")
		_, err := c.conn.ExecContext(c.t.Context(), "INSERT INTO trip VALUES (?)", raw)
		require.NoError(c.t, err, column)
		var text, prepared string
		require.NoError(c.t, c.conn.QueryRowContext(c.t.Context(), "SELECT s FROM trip").Scan(&text))
		require.NoError(c.t, c.conn.QueryRowContext(c.t.Context(), "SELECT s FROM trip LIMIT ?", 1).Scan(&prepared))
		assert.Equal(c.t, []string{raw, raw}, []string{text, prepared}, column)
		c.must("SET NAMES utf8mb4")
		assert.Equal(c.t, "[é é é é]", c.try("SELECT s FROM trip"), column)
		c.must("DROP TABLE trip")
	}
	c.must("SET character_set_client = latin1, character_set_connection = binary")
	assert.Equal(c.t, "error 1235", c.try("SELECT '\xe9'"))
}

// testBinaryDefinitions restores the definitions of a latin1 client from what SHOW CREATE sends without conversion.
func testBinaryDefinitions(c *client) {
	c.must("SET NAMES latin1", "CREATE FUNCTION accent() RETURNS TEXT DETERMINISTIC RETURN HEX('\xe9')",
		"CREATE TABLE trip (e ENUM('\xe9') DEFAULT '\xe9') CHARSET latin1", "SET NAMES binary")
	var table, function, set, collation, other string
	require.NoError(c.t, c.conn.QueryRowContext(c.t.Context(), "SHOW CREATE TABLE trip").Scan(&other, &table))
	require.NoError(c.t, c.conn.QueryRowContext(c.t.Context(), "SHOW CREATE FUNCTION accent").
		Scan(&other, &other, &function, &set, &collation, &other))
	c.must("DROP TABLE trip", "DROP FUNCTION accent", table, "INSERT INTO trip VALUES ()",
		"SET character_set_client = "+set+", collation_connection = "+collation, function)
	assert.Equal(c.t, "[E9E9]", c.try("SELECT CONCAT(HEX(e), accent()) FROM trip"))
}

// testBinaryTriggersAndEvents is testBinaryDefinitions for the other stored programs.
func testBinaryTriggersAndEvents(c *client) {
	c.must("SET NAMES latin1", "CREATE TABLE trip (s TEXT)",
		"CREATE TRIGGER accent BEFORE INSERT ON trip FOR EACH ROW SET NEW.s = HEX('\xe9')",
		"CREATE EVENT accent ON SCHEDULE EVERY 1 DAY DISABLE DO SET @s = '\xe9'", "SET NAMES binary")
	var trigger, event, set, collation string
	var other any
	require.NoError(c.t, c.conn.QueryRowContext(c.t.Context(), "SHOW CREATE TRIGGER accent").
		Scan(&other, &other, &trigger, &set, &collation, &other, &other))
	c.must("DROP TRIGGER accent", "SET character_set_client = "+set+", collation_connection = "+collation, trigger)
	require.NoError(c.t, c.conn.QueryRowContext(c.t.Context(), "SHOW CREATE EVENT accent").
		Scan(&other, &other, &other, &event, &set, &collation, &other))
	c.must("DROP EVENT accent", "SET character_set_client = "+set+", collation_connection = "+collation, event)
	c.must("SET NAMES utf8mb4", "INSERT INTO trip VALUES ()")
	assert.Equal(c.t, "[E9]", c.try("SELECT s FROM trip"))
	assert.Equal(c.t, "[SET @s = 'é']", c.try("SELECT event_definition FROM information_schema.events WHERE event_name = 'accent'"))
}
