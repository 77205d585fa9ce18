package schema

import "github.com/scree-db/scree/sql-gateway/meta/statistics"

// FileSet describes the files whose rows a table function returns. Its Table is Virtual, has no keys, and exists for one
// statement. The last column of that table is a hidden constant, which a scan returns if the query needs no column of the files.
type FileSet struct {
	// Function is the name of the table function, and Location its patterns without credentials.
	Function, Location string
	Count              int
	// Remote is set if all files are in an object store, so that the stores can read them.
	Remote bool
	// HasCredentials is set if a URL has keys of its own.
	HasCredentials bool
	// Collation, if not 0, is that of the text instead of the connection's.
	Collation int32
	// Statistics has estimates. A column may lack a histogram.
	Statistics *statistics.Table
	// Widths estimates the bytes of a value of each column in memory.
	Widths []int
	// Description is the *filescan.Table from which scans are planned.
	Description any
}

// IsGenerated reports whether the gateway generates the rows of t. Nothing is known of them, and they may differ between reads.
func (t *Table) IsGenerated() bool { return t.Virtual && t.Files == nil }
