package schema

import (
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// The expected texts are those of MySQL 9.7, except that MySQL truncates a value at an embedded NUL.
func TestDefaultText(t *testing.T) {
	for _, c := range []struct {
		tp            int32
		charset       string
		literal, want string
	}{
		{column.TypeString, "binary", "a\x00\x00", "0x61"},
		{column.TypeVarchar, "binary", "xyz", "0x78797A"},
		{column.TypeVarchar, "binary", "", ""},
		{column.TypeVarchar, "utf8mb4", "xyz", "xyz"},
		{column.TypeLong, "binary", "7", "7"},
		{column.TypeBit, "binary", "5", "b'101'"},
	} {
		col := &Column{Type: &tipb.FieldType{Tp: c.tp, Charset: c.charset}, Default: c.literal}
		require.Equal(t, c.want, col.DefaultText())
	}
}
