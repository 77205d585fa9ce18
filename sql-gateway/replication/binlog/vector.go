package binlog

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// VectorForm is how a reader gets vector columns. A replica needs the same type in statements and in table maps. The forms do not
// change the lengths of events.
type VectorForm int

// The values of VectorForm.
const (
	// VectorsAsLogged has LONGBLOB in statements, with Scree's type in a comment, and VECTOR in table maps.
	VectorsAsLogged VectorForm = iota
	// VectorsAsBlobs has LONGBLOB in both, for MySQL 8.
	VectorsAsBlobs
	// VectorsAsVectors has VECTOR in both, for later versions.
	VectorsAsVectors
	// VectorsAsBytes has VARBINARY in statements, as in the table maps for MariaDB.
	VectorsAsBytes
)

// vectorForm chooses by the version of MySQL's client library, with which its servers and mysqlbinlog connect.
func (c Client) vectorForm(mariaDB bool) VectorForm {
	first, _, _ := strings.Cut(c.Version, ".")
	switch major, err := strconv.Atoi(first); {
	case mariaDB:
		return VectorsAsBytes
	case c.Library != "libmysql" || err != nil:
		return VectorsAsLogged
	case major < 9:
		return VectorsAsBlobs
	}
	return VectorsAsVectors
}

// columnType returns the type in a table map.
func (f VectorForm) columnType(typ byte) byte {
	if f == VectorsAsBlobs && typ == column.TypeMySQLVector {
		return column.TypeBlob
	}
	return typ
}

// statement returns a logged statement with the reader's type for vectors.
func (f VectorForm) statement(text string) string {
	if f != VectorsAsVectors && f != VectorsAsBytes {
		return text
	}
	out := syntax.RevealSome(text, 0, func(own string) string {
		dimensions := value.MaxVectorDimensions
		if _, err := fmt.Sscanf(own, "vector(%d)", &dimensions); own != "vector" && (err != nil || strings.Contains(own, " ")) {
			return ""
		}
		if f == VectorsAsBytes {
			return fmt.Sprintf("varbinary(%d)", 4*dimensions)
		}
		return own
	})
	return out + strings.Repeat(" ", len(text)-len(out))
}
