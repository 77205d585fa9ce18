package columnar

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// BenchmarkScan plans a scan and loads one column, with more and more of the rows in the delta.
func BenchmarkScan(b *testing.B) {
	const rows = 50 * column.BatchSize
	f := newTable(b, rows, Options{})
	f.loadAll("number")
	for _, changed := range []int{0, rows / 1000, rows / 100, rows / 10} {
		for i := range changed {
			f.put(i*rows/changed, i*rows/changed+1, "second")
		}
		b.Run(fmt.Sprintf("%d-changes", changed), func(b *testing.B) {
			var buf Buffer
			for b.Loop() {
				p := f.plan(tableScan(f.clock, "number"))
				require.False(b, p.Spans[0].FromRows)
				for _, block := range p.Spans[0].Blocks {
					if _, err := block.Column(0, &buf); err != nil {
						b.Fatal(err)
					}
				}
				p.Close()
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/rows, "ns/row")
		})
	}
}
