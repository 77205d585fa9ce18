package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCheckSums(t *testing.T) {
	sums := func(row string) pass { return pass{answers: [][]string{{row}}} }
	unchanged := sums("100\t2500\t15000000000.25\t7")
	for _, row := range []string{"100\t2510\t15000000010.25\t7", "100\t2512\t15000000012.25\t7"} {
		assert.NoError(t, checkSums(unchanged, sums(row), 10, 12))
	}
	for fault, row := range map[string]string{
		"a duplicated row":  "101\t2510\t15000000010.25\t7",
		"half an update":    "100\t2511\t15000000010.25\t7",
		"a stale snapshot":  "100\t2509\t15000000009.25\t7",
		"a repeated update": "100\t2513\t15000000013.25\t7",
	} {
		assert.Error(t, checkSums(unchanged, sums(row), 10, 12), fault)
	}
}

func TestScanSourcesSumOverStores(t *testing.T) {
	before, after := metricSums{}, metricSums{}
	require.NoError(t, before.add(`scree_columnar_scan_rows_total{from="rows"} 1e+06`))
	assert.Equal(t, "-", before.since(before).deltaSize)
	for range 2 {
		require.NoError(t, after.add(`# TYPE scree_columnar_scan_rows_total counter
scree_columnar_scan_rows_total{from="columns",store="1"} 30
scree_columnar_scan_rows_total{from="delta"} 10
scree_columnar_scan_rows_total{from="rows"} 500005
scree_columnar_scan_rows_total{from="skipped"} 5
scree_columnar_size_bytes{where="delta"} 1.048576e+06
`))
	}
	assert.Equal(t, scanSources{rows: 10, delta: 20, total: 100, deltaSize: "2.0"}, after.since(before))
}

func TestCHOutput(t *testing.T) {
	p := &chPhase{analysts: 1}
	require.NoError(t, p.parse([]byte(`[Current] Q1     - Count: 9, Sum(ms): 9.0, Avg(ms): 1.0
[2026-01-01 12:00:00] execute run failed, err execute query q5 failed Error 1105: first
[2026-01-01 12:00:01] execute run failed, err execute query q5 failed Error 1105: second
[Summary] Q1     - Count: 2, Sum(ms): 25.0, Avg(ms): 12.5
[Summary] Q5_ERR - Count: 2, Sum(ms): 2.0, Avg(ms): 1.0
`)))
	assert.Equal(t, map[int]float64{1: 12.5}, p.queries)
	assert.Equal(t, map[string]string{"q5": "Error 1105: first"}, p.failures)
}
