package backfill

import "testing"

// Shrink makes the stores copy all but the first 1,024 rows of a table, in parts of partBytes that have at least 600 rows. It lasts
// until the end of the test.
func Shrink(t *testing.T, partBytes int) {
	rows, size, step := copyRows, sortedBytesMax, sampleStep
	t.Cleanup(func() { copyRows, sortedBytesMax, sampleStep = rows, size, step })
	copyRows, sortedBytesMax, sampleStep = sortRows, partBytes, 17
}
