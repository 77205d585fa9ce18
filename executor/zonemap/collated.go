package zonemap

import (
	"bytes"

	"github.com/cockroachdb/crlib/crbytes"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// collatedZones lets zone maps, which order strings by their bytes, serve comparisons in a collation. All strings of a block begin
// with the common prefix of its bounds, so their sort keys begin with that prefix's key. It caches the keys of the last prefix.
type collatedZones struct {
	coll          value.Collator
	text          []byte
	least, prefix []byte // value.LikeKeys of text
}

// test returns a function that reports whether a block may have a string for which `string op constant` holds.
func (c *collatedZones) test(coll value.Collator, op tipb.ScalarFuncSig, constant []byte) func(column.Zone) bool {
	key := coll.AppendKey(nil, constant)
	return func(zone column.Zone) bool {
		text := zone.Min.Bytes[:crbytes.CommonPrefix(zone.Min.Bytes, zone.Max.Bytes)]
		if !zone.Bounded || len(text) == 0 {
			return zone.Nulls < zone.Rows
		}
		if coll != c.coll || !bytes.Equal(text, c.text) {
			c.coll, c.text = coll, append(c.text[:0], text...)
			c.least, c.prefix = value.LikeKeys(coll, c.text)
		}
		allGreater, allLess := bytes.Compare(c.least, key) > 0, bytes.Compare(c.prefix, key[:min(len(key), len(c.prefix))]) < 0
		switch op {
		case tipb.ScalarFuncSig_LTInt, tipb.ScalarFuncSig_LEInt:
			return !allGreater
		case tipb.ScalarFuncSig_GTInt, tipb.ScalarFuncSig_GEInt:
			return !allLess
		}
		return !allGreater && !allLess
	}
}
