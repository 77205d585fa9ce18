package schema

import (
	"testing"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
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
		{text, "trim(both 'x' from s)", "from TRIM()"},
		{integer, "extract(year from n)", "from EXTRACT()"},
		{text, "get_format(date, s)", "from GET_FORMAT()"},
	} {
		table := &Table{Columns: []*Column{
			{Name: "n", Type: integer}, {Name: "s", Type: text}, {Name: "p", Type: &tipb.FieldType{Tp: column.TypeDecimal}},
			{Name: "f", Type: &tipb.FieldType{Tp: column.TypeFloat}}, {Name: "j", Type: &tipb.FieldType{Tp: column.TypeJSON}},
			{Name: "v", Type: text, Generated: &Generated{Expr: "lpad(s, 5, '')"}},
			{Name: "g", Type: c.to, Generated: &Generated{Expr: c.expr, Stored: true}},
		}}
		warnings := NewSnapshot().ReplicaWarnings(table)
		require.Contains(t, warnings[0].Message, "virtual column v")
		warnings = warnings[1:]
		if c.reason == "" {
			require.Empty(t, warnings, c.expr)
			continue
		}
		require.Len(t, warnings, 1, c.expr)
		require.Contains(t, warnings[0].Message, c.reason)
	}
}

// Replicas evaluate virtual columns, index expressions and checks themselves.
func TestWarningsOfExpressionsThatReplicasEvaluate(t *testing.T) {
	const dates, accents = "virtual column v of d.t themselves.* zero or invalid date", "a varchar(9) collate utf8mb4_0900_as_ci, "
	const mapped = "utf8mb4_nopad_bin in place of utf8mb4_0900_as_ci for column a, .* "
	integer := func(*Table, string, string) (*tipb.FieldType, error) {
		return &tipb.FieldType{Tp: column.TypeLongLong}, nil
	}
	for definition, want := range map[string]string{
		"a datetime, v date as (date(a))":                           dates,
		"a timestamp null, v date as (date(a))":                     dates,
		"a datetime, v date as (a)":                                 dates,
		"a date, b date, v int as (a + interval 1 day > b)":         dates,
		"a date, v int as (weekday(a))":                             dates,
		"a date, v int as (dayofyear(a)) stored":                    "column v .* an invalid one",
		"a date, v int as (year(a))":                                "",
		accents + "v int as (a = 'x')":                              mapped + "virtual column v of d.t",
		accents + "b char(9) as (trim(a)), v int as (a < b)":        mapped + "virtual column v",
		accents + "constraint c check (a like 'x%')":                mapped + "check constraint c",
		accents + "key k ((a = 'x'))":                               mapped + "index k",
		accents + "v int as (length(a)), check (length(a) > 1)":     "",
		accents + "v int as (a = 'x') stored":                       "",
		"a char(9) collate utf8mb4_0900_ai_ci, v int as (a = 'x')":  "utf8mb4_unicode_520_nopad_ci in place of",
		"a char(9) collate utf8mb4_0900_bin, v int as (a = 'x')":    "",
		"a char(9) collate utf8mb4_general_ci, check (a like 'x%')": "",
	} {
		stmt, err := parser.New().ParseOneStmt("create table t ("+definition+")", "", "")
		require.NoError(t, err, definition)
		db := &Database{Name: "d", Charset: "utf8mb4", Collate: "utf8mb4_bin"}
		table, _, err := BuildTable(t.Context(), db, stmt.(*ast.CreateTableStmt), integer)
		require.NoError(t, err, definition)
		warnings := NewSnapshot().ReplicaWarnings(table)
		if want == "" {
			require.Empty(t, warnings, definition)
			continue
		}
		require.NotEmpty(t, warnings, definition)
		require.Regexp(t, want, warnings[len(warnings)-1].Message, definition)
	}
}
