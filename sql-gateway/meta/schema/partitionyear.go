package schema

import (
	"slices"
	"strconv"

	"github.com/scree-db/scree/codec/column"
)

// In MySQL, a RANGE or LIST bound on a YEAR column is an integer. Here it is stored as text, which every release parses as a YEAR:
// 1 is 2001, and 1900 is invalid. Stored tables depend on that for their row placement, so new ones must not have such bounds.

// isPartitionedByYear reports whether the bounds of t's partitions are parsed as values of a YEAR column.
func (t *Table) isPartitionedByYear() bool {
	p := t.Partitioning
	if p == nil || p.Function != "" || p.Method != PartitionByRange && p.Method != PartitionByList {
		return false
	}
	offset := t.PartitionColumns()[0]
	return offset >= 0 && t.Columns[offset].Type.Tp == column.TypeYear
}

// checkYearBounds rejects those bounds of partitions that are positive, but not four-digit values of t's partitioning YEAR column.
func (t *Table) checkYearBounds(partitions []*Partition) error {
	const minYear, maxYear = 1901, 2155
	if !t.isPartitionedByYear() {
		return nil
	}
	for _, p := range partitions {
		for _, v := range slices.Concat(p.Values...) {
			if n, err := strconv.ParseUint(v.Text, 10, 64); err == nil && n != 0 && (n < minYear || n > maxYear) {
				return NotSupported("the partition bound %s on a YEAR column: use 1901 to 2155, or MAXVALUE", v.Text)
			}
		}
	}
	return nil
}
