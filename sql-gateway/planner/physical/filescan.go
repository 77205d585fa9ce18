package physical

import (
	"fmt"
	"math"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// fileReader plans the scan of a table function that reads files. It is a Reader like that of a table without keys, so the same
// operators are pushed into it. Its conditions also skip files and row groups, which is decided when it is opened.
func (pl *Planner) fileReader(s *logical.Scan) *Reader {
	r := pl.newReader(s, &access.Path{Table: s.Table, Share: 1}, s.Conds, math.Max(pl.Estimate(s).Rows, 1))
	r.name, r.Scan.name = "FileReader", "FileScan"
	return r
}

// Files returns the files that the reader scans, or nil for a table or a stage.
func (p *Reader) Files() *schema.FileSet {
	if files := p.Scan.Path.Table.Files; files != nil && p.Exchanges() == nil {
		return files
	}
	return nil
}

// IsLocal reports whether the reader scans files that only the gateway has. Its pushed plan then runs there.
func (p *Reader) IsLocal() bool { return p.Files() != nil && !p.Files().Remote }

// filesText is the operator info of a scan of files.
func (p *Scan) filesText() string {
	t := p.Path.Table
	var columns []string
	for _, offset := range p.Scan.Offsets {
		if c := t.Columns[offset]; !c.Hidden {
			columns = append(columns, c.Name)
		}
	}
	f := t.Files
	return fmt.Sprintf("%s(%s), files:%d, columns:[%s]", f.Function, f.Location, f.Count, strings.Join(columns, ", "))
}
