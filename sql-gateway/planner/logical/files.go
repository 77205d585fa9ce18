package logical

import (
	"strconv"

	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// FileBytes estimates the memory that the rows of the largest scan of files in n take. It is 0 if n reads no files.
func FileBytes(n Node) (bytes float64) {
	switch n := n.(type) {
	case *Scan:
		return n.rowBytes() * n.fileRows()
	case *Shared:
		return n.Q.FileBytes
	case *Limit:
		in := n.Child
		for p, ok := in.(*Project); ok; p, ok = in.(*Project) {
			in = p.Child
		}
		if s, ok := in.(*Scan); ok {
			return s.rowBytes() * min(s.fileRows(), float64(n.Count))
		}
	}
	for _, in := range n.Inputs() {
		bytes = max(bytes, FileBytes(in))
	}
	return bytes
}

func (n *Scan) fileRows() float64 {
	if n.Table.Files == nil {
		return 0
	}
	return float64(n.Table.Files.Statistics.Rows)
}

func (n *Scan) rowBytes() (bytes float64) {
	for i := 0; n.Table.Files != nil && i < len(n.Offsets); i++ {
		bytes += float64(n.Table.Files.Widths[n.Offsets[i]])
	}
	return bytes
}

// ReadsSmallFiles reports whether n reads files, and keeping its rows in memory is better than decoding them again. Shared rows
// do not spill, so they get only a small part of the statement's quota. vars may be nil.
func ReadsSmallFiles(n Node, vars scalar.Vars) bool {
	const bytesMax, share = 32 << 20, 8
	bytes := FileBytes(n)
	if bytes == 0 || bytes > bytesMax || vars == nil {
		return false
	}
	text, _ := vars.SysVar("tidb_mem_quota_query", false)
	quota, err := strconv.ParseFloat(text, 64)
	return err == nil && (quota <= 0 || bytes <= quota/share)
}
