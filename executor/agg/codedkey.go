package agg

import (
	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
)

// minRowsPerCode is the ratio of rows to dictionary entries from which it pays to look up entries instead of rows.
const minRowsPerCode = 4

// singleCodedKey returns the key if it is one dictionary-encoded column without NULLs whose entries repeat, or else nil.
func singleCodedKey(cols []arrow.Array) *column.Coded {
	c, ok := cols[0].(*column.Coded)
	if !ok || len(cols) > 1 || c.NullN() > 0 || c.Len() < minRowsPerCode*c.Entries() {
		return nil
	}
	return c
}

// groupByCodes is Group for a singleCodedKey. It looks up only the first row of each dictionary entry.
func (g *Grouper) groupByCodes(c *column.Coded, out []uint32) []uint32 {
	var seen [column.EntriesMax]bool
	firsts := make([]int32, 0, c.Entries())
	for i := 0; i < len(c.Codes) && len(firsts) < cap(firsts); i++ {
		if code := c.Codes[i]; !seen[code] {
			seen[code], firsts = true, append(firsts, int32(i))
		}
	}
	var groups [column.EntriesMax]uint32
	for k, group := range g.Group([]arrow.Array{column.Take(c, firsts)}, len(firsts), out) {
		groups[c.Codes[firsts[k]]] = group
	}
	for i, k := range g.fresh {
		g.fresh[i] = firsts[k]
	}
	out = resize(out, len(c.Codes))
	for i, code := range c.Codes {
		out[i] = groups[code]
	}
	return out
}
