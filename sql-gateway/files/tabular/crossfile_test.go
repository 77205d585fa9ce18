package tabular

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSeveralFiles(t *testing.T) {
	target := Options{Target: &Target{Columns: []TargetColumn{{Name: "k", Type: "int"}, {Name: "v", Type: "text"}}}}
	for _, c := range []struct {
		a, b             string
		o                Options
		warning, failure string
	}{
		{a: "k,v\n1,2.5\n", b: "k,v\n2,1.234\n"},
		{a: "k,v\n1,2.5\n", b: "k;v\n2;1.234\n3;0.5\n"},
		{a: "k,v\n1,2.5\n", b: "k;v\n2;1.234\n", o: Options{Decimal: '.'}},
		{a: "k,v\n1,2.5\n", b: "k;v\n2;1.234\n3;999\n", warning: "the same in all files, so 1.234 in line 2 is read"},
		{a: `{"k":1,"v":2.5}`, b: "k;v\n2;1.234\n", warning: "decimal separator is ambiguous in"},
		{a: "k;v\n1;2,5\n", b: "k,v\n2,1.234\n", warning: "1.234 in line 2"},
		{a: "k,v\n1,2.5\n", b: "k;v;w\n2;1.234;1,50\n", failure: "1,50 in line 2 of column w has another decimal separator"},
		{a: "k,v\n1,1.234\n", b: "k;v\n2;1.234\n", failure: "can be 1.234 or 1234"},
		{a: "k,v\n1,01/14/2026\n", b: "k,v\n2,02/03/2026\n", warning: "order of day and month is ambiguous in"},
		{a: "k,v\n1,01/14/2026\n", b: "k,v,w\n2,02/03/2026,13/03/2026\n", failure: "has another order of day and month"},
		{a: "k,v\n1,x\n", b: "k\n2\n", warning: "column v is not in 1 file"},
		{a: "1,\"\"\n", b: "2,\n", o: target, warning: "has explicit empty strings"},
	} {
		a, b := inMemory(c.a), inMemory(c.b)
		a.Name, b.Name = "a", "b"
		for _, files := range [][]File{{a, b}, {b, a}} {
			table, err := Survey(t.Context(), files, c.o)
			if c.failure != "" {
				require.ErrorContains(t, err, c.failure, c.b)
				continue
			}
			require.NoError(t, err, c.b)
			warnings := strings.Join(table.Warnings(), "\n")
			require.Contains(t, warnings, c.warning, c.b)
			require.Equal(t, c.warning == "", warnings == "", warnings)
		}
	}
}

func TestPartitionDirectories(t *testing.T) {
	inDir, named, archive := inMemory("v\n1\n"), inMemory("v\n1\n"), inMemory(zipOf(t, "y=1/a.csv", "v\n1\n"))
	inDir.Dir, named.Name = "v=1/y=1", "v=1/y=1/a.csv"
	for _, f := range []File{inDir, named, archive} {
		table, err := Survey(t.Context(), []File{f, f}, Options{Member: "*"})
		require.NoError(t, err)
		require.Len(t, table.Warnings(), 1)
		require.Contains(t, table.Warnings()[0], "its column y is not in the file")
	}
}
