package materialize

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// alignWith orders the sources like those of want, and names their columns. It returns false unless both read the same versions of
// the same tables, in the same roles.
func (b *block) alignWith(want *block) bool {
	if len(b.sources) != len(want.sources) {
		return false
	}
	for i, w := range want.sources {
		at := slices.IndexFunc(b.sources[i:], func(s *source) bool { return s.alignWith(w) })
		if at < 0 {
			return false
		}
		s := b.sources[i+at]
		b.sources = slices.Insert(slices.Delete(b.sources, i+at, i+at+1), i, s)
	}
	b.nameColumns()
	return true
}

func (s *source) alignWith(want *source) bool {
	if s.scan != nil {
		return want.scan != nil && s.scan.Table == want.scan.Table && (s.dimension == nil) == (want.dimension == nil)
	}
	return slices.EqualFunc(s.operands, want.operands, func(o, w *operand) bool { return o.alignWith(w.block) })
}

// nameColumns gives the columns their canonical names. It follows any change of the order of the sources. A name has the position
// of the source, and the ID of a table's column or a digest of the expressions that define any other.
func (b *block) nameColumns() {
	b.names = map[*scalar.Column]string{}
	for i, s := range b.sources {
		if s.scan != nil {
			b.nameScanColumns(i, s.scan)
		}
		for _, o := range s.operands {
			o.nameColumns()
		}
		for k, c := range s.out {
			var texts []string
			if s.dimension != nil {
				texts = append(texts, b.text(s.dimension.values[k]))
			}
			for _, o := range s.operands {
				texts = append(texts, o.text(o.values[k]))
			}
			if b.names[c] == "" {
				b.names[c] = fmt.Sprintf("%d=%x", i, sha256.Sum256(fmt.Appendf(nil, "%q", texts)))
			}
		}
	}
}

func (b *block) nameScanColumns(position int, s *logical.Scan) {
	for k, c := range s.Cols {
		id := int64(s.Offsets[k])
		if id >= 0 {
			id = s.Table.Columns[id].ID
		}
		b.names[c] = fmt.Sprint(position, ".", id, c.InUTC)
	}
}

// structure returns the canonical text of the ON clauses of dimensions and of the operands of unions, or "" if there are none. Two
// aligned blocks with the same structure have the same rows, before their conditions apply.
func (b *block) structure() string {
	var text strings.Builder
	for i, s := range b.sources {
		if s.dimension != nil {
			fmt.Fprintf(&text, "%d left %q", i, b.sortedTexts(s.dimension.on))
		}
		for _, o := range s.operands {
			fmt.Fprintf(&text, "%d operand(%d %s %q)", i, len(o.sources), o.structure(), o.sortedTexts(o.conds))
		}
	}
	return text.String()
}

func (b *block) sortedTexts(conds []*scalar.Expr) []string {
	texts := make([]string, len(conds))
	for i, c := range conds {
		texts[i] = b.text(c)
	}
	slices.Sort(texts)
	return texts
}

// text returns the canonical text of an inlined expression. Two expressions of blocks with the same tables have the same text
// only if they have the same value. Unlike scalar.Expr.Key, it does not depend on the statement.
func (b *block) text(e *scalar.Expr) string {
	switch {
	case e.IsConst():
		return e.Plain().Key() + typeText(e.Type)
	case e.IsCol() && b.names[e.Col] == "":
		return "outer " + e.Key()
	case e.IsCol():
		return b.names[e.Col] + typeText(e.Type)
	}
	args := make([]string, len(e.Args))
	for i, a := range e.Args {
		args[i] = b.text(a)
	}
	if info, ok := scalar.CmpOpOf(e.Sig); ok && info.Op == scalar.CmpEQ {
		slices.Sort(args)
	}
	return fmt.Sprint(int(e.Sig), ":", e.Type.Flen, typeText(e.Type), "(", strings.Join(args, ","), ")")
}

// constraintFlags say nothing about the values of an expression.
const constraintFlags = column.FlagNotNull | column.FlagPrimaryKey | column.FlagUniqueKey | flagMultipleKey | column.FlagAutoIncr

const flagMultipleKey = 8

func typeText(ft *tipb.FieldType) string {
	return fmt.Sprintf("<%d %d %d %d %q>", ft.Tp, ft.Flag&^constraintFlags, ft.Decimal, value.StoredID(ft.Collate), ft.Elems)
}
