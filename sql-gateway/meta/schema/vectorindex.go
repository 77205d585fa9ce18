package schema

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/sqlquote"
)

// VectorIndex allows approximate searches of a VECTOR column. It has no entries and no ID: stores build it as a part of their
// columnar replicas, so adding or dropping one changes only the definition.
type VectorIndex struct {
	Name      string `json:"name"`
	Column    int    `json:"column"`   // offset in Table.Columns
	Distance  string `json:"distance"` // a key of vectorMetrics
	Comment   string `json:"comment,omitempty"`
	Invisible bool   `json:"invisible,omitempty"`
}

var vectorMetrics = map[string]tipb.VectorDistanceMetric{
	"euclidean": tipb.VectorDistanceMetric_L2, "cosine": tipb.VectorDistanceMetric_COSINE,
	"dot": tipb.VectorDistanceMetric_INNER_PRODUCT,
}

// vectorDistances maps the functions of TiDB's syntax to distances.
var vectorDistances = map[string]string{
	"vec_l2_distance": "euclidean", "vec_cosine_distance": "cosine", "vec_negative_inner_product": "dot",
}

// VectorIndexNamed returns the vector index with the given name, or nil.
func (t *Table) VectorIndexNamed(name string) *VectorIndex {
	if i := slices.IndexFunc(t.Vectors, func(ix *VectorIndex) bool { return strings.EqualFold(ix.Name, name) }); i >= 0 {
		return t.Vectors[i]
	}
	return nil
}

// VectorIndexInfo describes a vector index for a table scan. effort is 0 in an announcement.
func (t *Table) VectorIndexInfo(ix *VectorIndex, effort int) *tipb.ColumnarIndexInfo {
	return &tipb.ColumnarIndexInfo{
		IndexType: tipb.ColumnarIndexType_TypeVector,
		Index: &tipb.ColumnarIndexInfo_AnnQueryInfo{AnnQueryInfo: &tipb.ANNQueryInfo{
			QueryType: tipb.ANNQueryType_OrderBy, DistanceMetric: vectorMetrics[ix.Distance], Column: *t.ColumnInfo(ix.Column),
			HnswEfSearch: uint32(effort),
		}},
	}
}

func (b *tableBuilder) addVectorIndex(c *ast.Constraint) error {
	name, distance, err := vectorKey(c.Keys)
	if err != nil {
		return err
	}
	col := b.Table.Column(name.L)
	if col == nil {
		return NewError(mysql.ErrKeyColumnDoesNotExits, name.O)
	}
	ix := &VectorIndex{Name: c.Name, Column: col.Offset, Distance: distance}
	if o := c.Option; o != nil {
		if o.Condition != nil || o.ParserName.L != "" {
			return NotSupported("WHERE and WITH PARSER in a vector index")
		}
		ix.Comment, ix.Invisible = o.Comment, o.Visibility == ast.IndexVisibilityInvisible
		if o.Tp != ast.IndexTypeInvalid {
			b.Warnings = append(b.Warnings, NoteOf(NotSupported("M and USING in a vector index: it always has inverted lists")))
		}
	}
	if ix.Name == "" {
		ix.Name = b.freeIndexName(col.Name)
	}
	if err := CheckNameOr(ix.Name, mysql.ErrWrongNameForIndex); err != nil {
		return err
	}
	switch {
	case strings.EqualFold(ix.Name, primaryKeyName):
		return NewError(mysql.ErrWrongNameForIndex, ix.Name)
	case b.Table.hasIndexNamed(ix.Name):
		return NewError(mysql.ErrDupKeyName, ix.Name)
	}
	b.Table.Vectors = append(b.Table.Vectors, ix)
	return nil
}

// vectorKey reads (column) or ((distance_function(column))).
func vectorKey(keys []*ast.IndexPartSpecification) (name ast.CIStr, distance string, err error) {
	if len(keys) == 1 && keys[0].Column != nil && keys[0].Length <= 0 && !keys[0].Desc {
		return keys[0].Column.Name, "euclidean", nil
	}
	if call, ok := keys[0].Expr.(*ast.FuncCallExpr); ok && len(keys) == 1 && len(call.Args) == 1 && !keys[0].Desc {
		if arg, ok := call.Args[0].(*ast.ColumnNameExpr); ok && vectorDistances[call.FnName.L] != "" {
			return arg.Name.Name, vectorDistances[call.FnName.L], nil
		}
	}
	return name, "", NewError(mysql.ErrWrongArguments,
		"VECTOR INDEX: want one column, or VEC_L2_DISTANCE, VEC_COSINE_DISTANCE or VEC_NEGATIVE_INNER_PRODUCT of one")
}

// checkVectorIndexes rejects vector indexes on other columns than stored ones of the type VECTOR(n).
func (t *Table) checkVectorIndexes() error {
	for _, ix := range t.Vectors {
		if c := t.Columns[ix.Column]; !column.IsVector(c.Type) || column.Dimensions(c.Type) == 0 || c.IsVirtual() {
			return NewError(mysql.ErrWrongArguments,
				"VECTOR INDEX: want a stored column of the type VECTOR(n), not "+sqlquote.Identifier(c.Name))
		}
	}
	return nil
}

// inheritVectorIndexes is inheritIndex for the vector indexes.
func (a *Alteration) inheritVectorIndexes() {
	a.Table.Vectors = slices.DeleteFunc(a.Table.Vectors, func(ix *VectorIndex) bool {
		col := a.successor(a.old.Columns[ix.Column])
		if col != nil {
			ix.Column = col.Offset
		}
		return col == nil
	})
}

func cloneVectorIndexes(list []*VectorIndex) (clones []*VectorIndex) {
	for _, ix := range list {
		clones = append(clones, new(*ix))
	}
	return clones
}

// vectorIndexText uses MariaDB's syntax.
func vectorIndexText(t *Table, ix *VectorIndex) string {
	text := "VECTOR KEY " + sqlquote.Identifier(ix.Name) + " (" + sqlquote.Identifier(t.Columns[ix.Column].Name) + ")"
	if ix.Comment != "" {
		text += " COMMENT " + QuoteText(ix.Comment)
	}
	if ix.Invisible {
		text += " INVISIBLE"
	}
	return text + " `DISTANCE`=" + ix.Distance
}
