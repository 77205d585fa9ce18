package sql

import (
	"bytes"
	"database/sql"
	"io"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

func vectorBytes(elements ...float32) (v []byte) {
	for _, x := range elements {
		v = value.AppendVectorElement(v, x)
	}
	return v
}

// Vectors enter as parameters and from files, as bytes or as text, and leave as either. The stores compute the distances.
func TestVectorsOverTheProtocol(t *testing.T) {
	parallel(t)
	db := testcluster.Start(t, testcluster.Options{}).DB
	conn := connect(t, db, "CREATE DATABASE script")
	exec := func(text string, args ...any) {
		_, err := conn.ExecContext(t.Context(), text, args...)
		require.NoError(t, err, text)
	}
	exec("CREATE TABLE t (id INT PRIMARY KEY, e VECTOR(2))")
	insert, err := conn.PrepareContext(t.Context(), "INSERT INTO t VALUES (?, ?)")
	require.NoError(t, err)
	defer insert.Close()
	printable := vectorBytes(0.7, 0.7) // "333?333?"
	for id, v := range []any{vectorBytes(-1, 0), "[0, 5]", printable, nil} {
		_, err := insert.ExecContext(t.Context(), id, v)
		require.NoError(t, err)
	}
	_, err = insert.ExecContext(t.Context(), 9, vectorBytes(1))
	require.ErrorContains(t, err, "column 'e' at row 1: the vector has 1 dimensions, want 2")

	mysql.RegisterReaderHandler("vectors", func() io.Reader {
		return bytes.NewReader(append([]byte("4\t[8, 8]\n5\t"), vectorBytes(-9, -9)...))
	})
	defer mysql.DeregisterReaderHandler("vectors")
	exec("LOAD DATA LOCAL INFILE 'Reader::vectors' INTO TABLE t")

	const nearest = "SELECT id, e FROM t WHERE e IS NOT NULL ORDER BY VEC_DISTANCE_EUCLIDEAN(e, ?) LIMIT 1"
	search, err := conn.PrepareContext(t.Context(), nearest)
	require.NoError(t, err)
	defer search.Close()
	find := func(query any) (id int, v []byte) {
		require.NoError(t, search.QueryRowContext(t.Context(), query).Scan(&id, &v))
		return id, v
	}
	stored := map[int][]byte{0: vectorBytes(-1, 0), 1: vectorBytes(0, 5), 2: printable, 4: vectorBytes(8, 8), 5: vectorBytes(-9, -9)}
	for id, v := range stored {
		for _, query := range []any{v, string(value.AppendVectorText(nil, v, value.VectorExact))} {
			gotID, got := find(query)
			require.Equal(t, id, gotID)
			require.Equal(t, v, got)
		}
	}
	for _, query := range []string{"[0,5]", "[0.125, 5.0]"} {
		require.Equal(t, 1, sqltest.Value[int](t, conn, "SELECT id FROM t WHERE VEC_L2_DISTANCE(e, ?) < 1", query))
	}
	require.True(t, sqltest.Value[bool](t, conn, "SELECT @@last_plan_from_cache"), "the plan depends on the length of the text")

	plan, err := tpch.Rows(t.Context(), conn, "EXPLAIN FORMAT=ROW "+strings.Replace(nearest, "?", "'[1,2]'", 1))
	require.NoError(t, err)
	require.Regexp(t, `TopN.*cop\[.*vec_distance_euclidean\(.*\[1,2\]`, strings.Join(plan, "\n"))

	require.Equal(t, "VECTOR", typeOfFirstColumn(t, conn, "SELECT e FROM t"))
	exec("SET scree_vectors_as_text = ON")
	require.Equal(t, "TEXT", typeOfFirstColumn(t, conn, "SELECT e FROM t"))
	_, text := find(printable)
	require.Equal(t, "[0.7,0.7]", string(text))
}

func typeOfFirstColumn(t *testing.T, conn *sql.Conn, query string) string {
	t.Helper()
	return sqltest.Query(t, conn, query).Types[0].DatabaseTypeName()
}
