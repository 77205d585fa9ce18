package sql

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

// DATA_LENGTH follows the stored values, also of the columns for which ANALYZE keeps no histograms.
func TestDataLength(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{})
	const rows, bytes = 40, 4000
	for kind, value := range map[string]string{
		"LONGBLOB": "REPEAT('x', 4000)", "TEXT": "REPEAT('x', 4000)", "JSON": "JSON_ARRAY(REPEAT('x', 4000))",
		"VARCHAR(9000)": "IF(n % 2, REPEAT('x', 8000), NULL)", "VECTOR(1000)": "CONCAT('[', REPEAT('1,', 999), '1]')",
	} {
		c.Exec("DROP TABLE IF EXISTS t", "CREATE TABLE t (id INT PRIMARY KEY, v "+kind+") PARTITION BY HASH (id) PARTITIONS 2",
			"INSERT INTO t SELECT n, "+value+" FROM generate_series(1, 40) AS s (n)", "ANALYZE TABLE t")
		var average, size float64
		err := c.DB.QueryRow("SELECT avg_row_length, data_length FROM information_schema.tables "+
			"WHERE table_schema = 'test' AND table_name = 't'").Scan(&average, &size)
		require.NoError(t, err)
		require.InEpsilon(t, bytes, average, 0.02, kind)
		require.InEpsilon(t, rows*bytes, size, 0.02, kind)
	}
}
