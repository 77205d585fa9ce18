package shell

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

// Formats for programs print the warnings of a query on standard error.
func TestExportWarnings(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	for _, format := range []Format{TSV, CSV, JSON, JSONLines, Markdown, Parquet} {
		var out, errs bytes.Buffer
		o := Options{Server: serverOf(c), Format: format, Execute: "SELECT CAST('1x' AS SIGNED) AS n", Out: &out, Err: &errs}
		require.NoError(t, Run(t.Context(), o))
		require.Equal(t, "Warning (code 1292): Truncated incorrect INTEGER value: '1x'\n", errs.String(), format)
		require.NotContains(t, out.String(), "Truncated", format)
	}
}
