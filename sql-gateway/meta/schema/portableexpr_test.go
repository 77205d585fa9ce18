package schema

import (
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// A stored column gets a warning unless all servers compute the same values for it.
func TestWarningsOfUnportableColumns(t *testing.T) {
	integer, text := &tipb.FieldType{Tp: column.TypeLong}, &tipb.FieldType{Tp: column.TypeVarchar, Charset: "utf8mb4", Flen: 9}
	for _, c := range []struct {
		to           *tipb.FieldType
		expr, reason string
	}{
		{integer, "n * 2 + coalesce(p, 0)", ""},
		{text, "concat(trim(s), '-', n)", ""},
		{text, "lower(s)", "LOWER()"},
		{text, "substring_index(s, ', ', -1)", ""},
		{text, "substring_index(s, '--', -1)", "SUBSTRING_INDEX()"},
		{integer, "f > 1", ""},
		{integer, "n > 1e0", "1e+00"},
		{integer, "p * 0.0000000000000001 * 0.0000000000000001", "0.0000000000000001"},
		{integer, "cast(p as unsigned)", "UNSIGNED"},
		{integer, "if(s in ('a', 'b'), 1, null)", ""},
		{text, "coalesce(p, 0)", "the conversion of coalesce(p, 0)"},
		{text, "round(p, n)", "the conversion of round"},
		{text, "concat(f)", "CONCAT()"},
		{integer, "1 + locate('a', s)", "LOCATE()"},
		{integer, "concat(n, 'a') = '1A'", "'1A'"},
		{integer, "n / 3", "a division"},
		{integer, "json_extract(j, '$.n')", "a JSON value"},
		{text, "upper(v)", "LPAD()"},
	} {
		table := &Table{Columns: []*Column{
			{Name: "n", Type: integer}, {Name: "s", Type: text}, {Name: "p", Type: &tipb.FieldType{Tp: column.TypeDecimal}},
			{Name: "f", Type: &tipb.FieldType{Tp: column.TypeFloat}}, {Name: "j", Type: &tipb.FieldType{Tp: column.TypeJSON}},
			{Name: "v", Type: text, Generated: &Generated{Expr: "lpad(s, 5, '')"}},
			{Name: "g", Type: c.to, Generated: &Generated{Expr: c.expr, Stored: true}},
		}}
		warnings := NewSnapshot().ReplicaWarnings(table)
		if c.reason == "" {
			require.Empty(t, warnings, c.expr)
			continue
		}
		require.Len(t, warnings, 1, c.expr)
		require.Contains(t, warnings[0].Message, c.reason)
	}
}
