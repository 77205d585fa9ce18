package flightsql_test

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
)

// Lists of floats are ingested and bound as vectors, and vectors are returned as lists.
func TestVectorsAreLists(t *testing.T) {
	c := connect(t)
	c.exec("CREATE DATABASE vectors")
	c.exec("USE vectors")
	one := func(of arrow.DataType, rows string) arrow.Record {
		return record(t, arrow.NewSchema([]arrow.Field{{Name: "v", Type: of, Nullable: true}}, nil), rows)
	}
	doubles := arrow.ListOf(arrow.PrimitiveTypes.Float64)
	for table, of := range map[string]arrow.DataType{
		"open": arrow.ListOf(arrow.PrimitiveTypes.Float32), "fixed": arrow.FixedSizeListOf(2, arrow.PrimitiveTypes.Float32),
	} {
		require.Equal(t, codes.OK, c.ingest(into(table, ifExistsFail), one(of, `[{"v": [0.7, 0.7]}, {"v": null}, {"v": [-1, 2.5]}]`)))
		query := "SELECT v FROM " + table + " ORDER BY VEC_L2_NORM(v)"
		require.Equal(t, []string{"(null)", "[0.7,0.7]", "[-1,2.5]"}, c.query(query))
		st := c.prepared(c.Prepare(c.ctx, query))
		require.True(t, arrow.TypeEqual(of, st.DatasetSchema().Field(0).Type), st.DatasetSchema())
	}
	for list, want := range map[string]codes.Code{
		"[3, 4]": codes.OK, "[0.1, 4]": codes.InvalidArgument, "[3, null]": codes.InvalidArgument, "[3]": codes.InvalidArgument,
	} {
		require.Equal(t, want, c.ingest(into("fixed", ifExistsAppend), one(doubles, `[{"v": `+list+`}]`)), list)
	}
	st := c.prepared(c.Prepare(c.ctx, "SELECT v FROM fixed WHERE v IS NOT NULL ORDER BY VEC_L2_DISTANCE(v, ?) LIMIT 1"))
	st.SetParameters(one(doubles, `[{"v": [3.1, 3.9]}]`))
	require.Equal(t, []string{"[3,4]"}, c.rows(st.Execute(c.ctx)))
}
