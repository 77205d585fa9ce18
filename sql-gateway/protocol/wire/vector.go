package wire

import (
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// describe returns a column as the client is told of it. A vector is TiDB's LONGTEXT if the session asks for text. Otherwise it is
// MySQL's VECTOR, or MariaDB's VARBINARY for the drivers of MariaDB, which do not know that type code.
func (c *Conn) describe(col *Column) *Column {
	if !column.IsVector(col.Type) {
		return col
	}
	described, ft := *col, *col.Type
	described.Type = &ft
	if ft.Flen < 0 {
		ft.Flen = 4 * value.MaxVectorDimensions
	}
	switch {
	case c.session.VectorsAsText():
		ft = tipb.FieldType{Tp: column.TypeLongBlob, Flag: ft.Flag &^ column.FlagBinary, Charset: "utf8mb4", Collate: -defaultCollation}
	case strings.Contains(strings.ToLower(c.hello.attrs["_client_name"]), "mariadb"):
		ft.Tp = column.TypeVarString
	}
	return &described
}

// setVectorForm makes the encoder send the text or the bytes of vectors.
func (r *rowEncoder) setVectorForm(asText bool) {
	for i := range r.cols {
		switch c := &r.cols[i]; {
		case c.typ != column.TypeMySQLVector:
		case !asText:
			c.form = formBytes
		case c.set != nil:
			c.form, c.held = formConverted, formVectorText
		default:
			c.form = formVectorText
		}
	}
}

func (c *columnEncoder) appendVectorText(dst []byte, row int) []byte {
	return value.AppendVectorText(dst, c.data[c.ends[row]:c.ends[row+1]], value.VectorExact)
}
