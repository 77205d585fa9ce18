package tabular

import (
	"encoding/base64"
	"math"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/parquet"
)

// Durations of any unit go into a TIME column, however it gets that type, and stay numbers in other columns.
func TestDurationsAsTime(t *testing.T) {
	var files []File
	for _, unit := range []arrow.DataType{arrow.FixedWidthTypes.Duration_s, arrow.FixedWidthTypes.Duration_ms} {
		schema := base64.StdEncoding.EncodeToString(arrowSchema(t, field("v", unit)))
		files = append(files, inMemory(withMetadata(t, parquet.ArrowKey, schema)))
	}
	const times = "00:00:01\n-00:00:01\n00:00:00.001\n-00:00:00.001\n"
	written := func(table *Table, err error) string {
		require.NoError(t, err)
		var out strings.Builder
		require.NoError(t, table.Write(t.Context(), &out, nil))
		return out.String()
	}
	for _, o := range []Options{
		{Types: map[string]string{"v": "TIME(3)"}}, {Existing: map[string]string{"v": "time(3)"}},
		{Target: &Target{Columns: []TargetColumn{{Name: "v", Type: "time(3)"}}}},
	} {
		table, err := Survey(t.Context(), files, o)
		require.Equal(t, times, written(table, err))
		require.Empty(t, table.Warnings())
	}
	table, err := Survey(t.Context(), files, Options{})
	require.NoError(t, err)
	table, err = table.With([]Column{{Name: "v", Type: "TIME"}})
	require.Equal(t, times, written(table, err))
	require.Contains(t, strings.Join(table.Warnings(), "\n"), "rounded")
	require.Equal(t, "1\n-1\n1\n-1\n", written(table.With([]Column{{Name: "v", Type: "INT"}})))

	l := layout{durations: map[int]time.Duration{0: time.Nanosecond}}
	require.Equal(t, "-2562047:47:16.854775808", string(l.asTime(0, cell{strconv.AppendInt(nil, math.MinInt64, 10), numeric}).text))
}
