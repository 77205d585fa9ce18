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

// fileCharset spells out CHARSET in LOAD DATA. A table or column may have that name too.
func (r *rewriter) fileCharset(i int) {
	if i > 5 && r.Match(0, "load data") && (r.Match(i-3, "into table") || r.Match(i-5, "into table") && r.Word(i-2) == ".") {
		r.set(i, i+1, "CHARACTER SET")
	}
}
