package replica

import (
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

func TestCascadesFromExcludedTables(t *testing.T) {
	tables := []*schema.Table{
		{DB: "d", Name: "c", ForeignKeys: []*schema.ForeignKey{
			{Name: "deletes", RefDB: "o", RefTable: "P", OnDelete: schema.Cascade},
			{Name: "nulls", RefDB: "o", RefTable: "q", OnUpdate: schema.SetNull},
			{Name: "restricts", RefDB: "o", RefTable: "r", OnDelete: schema.Restrict},
			{Name: "inside", RefDB: "d", RefTable: "p", OnDelete: schema.Cascade},
		}},
		{DB: "o", Name: "c", ForeignKeys: []*schema.ForeignKey{
			{Name: "outside", RefDB: "o", RefTable: "P", OnDelete: schema.Cascade},
		}},
	}
	require.Empty(t, findHazards(tables, &Filter{}).warnings)
	f := &Filter{DoDB: []string{"d"}, RewriteDB: [][2]string{{"src", "o"}}}
	h := findHazards(tables, f)
	require.Len(t, h.warnings, 2)
	require.Contains(t, h.warnings[0], "deletes of d.c cascades from o.P")
	require.Contains(t, h.warnings[1], "nulls of d.c cascades from o.q")

	skipped := h.skippedWrites(&Transaction{excluded: map[indirection]string{
		newIndirection("src", "P", false): "", newIndirection("src", "r", false): "", newIndirection("src", "q", true): "",
	}}, f)
	require.Len(t, skipped, 1)
	require.Contains(t, skipped[0], "src.p in statement format was skipped, and may have cascaded to d.c")
}

func TestSetWithEmptyMember(t *testing.T) {
	h := findHazards([]*schema.Table{{DB: "d", Name: "t", Columns: []*schema.Column{
		{Name: "s", Type: &tipb.FieldType{Tp: column.TypeSet, Elems: []string{"", "a"}}},
		{Name: "p", Type: &tipb.FieldType{Tp: column.TypeSet, Elems: []string{"a"}}},
		{Name: "e", Type: &tipb.FieldType{Tp: column.TypeEnum, Elems: []string{"", "a"}}},
	}}}, &Filter{})
	require.Len(t, h.warnings, 1)
	require.Contains(t, h.warnings[0], "column s of d.t has an empty member")
}

func TestVirtualColumnsThatMayDiffer(t *testing.T) {
	date, integer := &tipb.FieldType{Tp: column.TypeDate}, &tipb.FieldType{Tp: column.TypeLong}
	h := findHazards([]*schema.Table{{DB: "d", Name: "t", Columns: []*schema.Column{
		{Name: "a", Type: date},
		{Name: "next", Type: date, Generated: &schema.Generated{Expr: "a + interval 1 day"}},
		{Name: "week", Type: integer, Generated: &schema.Generated{Expr: "week(a)"}},
		{Name: "year", Type: integer, Generated: &schema.Generated{Expr: "year(a)"}},
		{Name: "logged", Type: date, Generated: &schema.Generated{Expr: "date(a)", Stored: true}},
	}}}, &Filter{})
	require.Len(t, h.warnings, 2)
	require.Contains(t, h.warnings[0], "virtual column next of d.t themselves, and may differ in a zero or invalid date")
	require.Contains(t, h.warnings[1], "virtual column week of d.t themselves, and may differ in WEEK()")
}

// Hazards follow the tables that are created and dropped.
func TestHazardsFollowSchema(t *testing.T) {
	f, s := &Filter{DoDB: []string{"d"}}, schema.NewSnapshot()
	s.PutDatabase(&schema.Database{ID: 1, Name: "d"})
	var h hazards
	children := func() []string {
		h, s = h.update(s, f), s.Clone()
		return h.children[object{"o", "p"}]
	}
	keys := []*schema.ForeignKey{{Name: "f", RefDB: "o", RefTable: "p", OnDelete: schema.Cascade}}
	s.PutTable(&schema.Table{ID: 2, DB: "d", Name: "b", ForeignKeys: keys})
	require.Equal(t, []string{"d.b"}, children())
	s.PutTable(&schema.Table{ID: 3, DB: "d", Name: "a", ForeignKeys: keys})
	require.Equal(t, []string{"d.a", "d.b"}, children())
	s.DropTable(s.ByID(2))
	require.Equal(t, []string{"d.a"}, children())
}
