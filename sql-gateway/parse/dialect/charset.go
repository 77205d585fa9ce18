package dialect

import (
	"strings"

	parsercharset "github.com/pingcap/tidb/pkg/parser/charset"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/value"
)

// init registers Scree's character sets and collations with the parser, which rejects unknown names.
func init() {
	for _, set := range charset.All() {
		co, err := value.DefaultCollation(set.Name)
		if err != nil {
			panic("dialect: " + err.Error())
		}
		known := parsercharset.CharacterSetInfos[set.Name]
		if known == nil {
			known = &parsercharset.Charset{Name: set.Name, Collations: make(map[string]*parsercharset.Collation)}
			parsercharset.AddCharset(known)
		}
		known.DefaultCollation, known.Desc, known.Maxlen = co.Name, set.Description, set.MaxLen
	}
	for _, co := range value.Collations() {
		for _, name := range []string{strings.Replace(co.Name, "utf8_", "utf8mb3_", 1), co.Name} {
			parsercharset.AddCollation(&parsercharset.Collation{
				ID: int(co.ID), CharsetName: co.Charset, Name: name, IsDefault: co.IsDefault, Sortlen: 1, PadAttribute: co.Padding,
			})
		}
	}
}
