package tabular

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// objectOf returns a JSON object with the given keys.
func objectOf(keys ...string) string { return `{"` + strings.Join(keys, `":1,"`) + `":1}` }

// appendedNames returns the lower-case columns that a file is appended to, which must be the same for Survey and Into.
func appendedNames(t *testing.T, text string, columns []ExistingColumn) (names []string, err error) {
	o := Options{Existing: make(map[string]string), ExistingColumns: columns}
	for _, c := range columns {
		o.Existing[strings.ToLower(c.Name)] = "int"
	}
	_, _, plain := read(t, text, Options{})
	later, laterErr := plain.Into(o.Existing, nil, columns...)
	table, err := Survey(t.Context(), []File{inMemory(text)}, o)
	if err != nil {
		require.EqualError(t, laterErr, err.Error())
		return nil, err
	}
	require.NoError(t, laterErr)
	for i, c := range table.Columns {
		require.Equal(t, c.Name, later.Columns[i].Name)
		names = append(names, strings.ToLower(c.Name))
	}
	return names, nil
}

// In a table that an import has made, each name finds its column again: alone, and with any other in any order.
func TestAppendFindsOriginalColumns(t *testing.T) {
	long := strings.Repeat("long ", 14)
	for _, keys := range [][]string{
		{"t", "T"}, {"Ab", "aB", "ab", "aB_2"}, {"a  b", "a b", "a b ", `a\tb`}, {"a😀", "a😁", "a_"},
		{long + "x", long + "y", long + "x m"}, {long + "x " + long, long + "y " + long},
	} {
		_, _, made := read(t, objectOf(keys...), Options{})
		var columns []ExistingColumn
		for _, c := range made.Columns {
			columns = append(columns, ExistingColumn{c.Name, c.FullName})
		}
		for i := range keys {
			for j := range keys {
				text, want := objectOf(keys[i]), []string{strings.ToLower(columns[i].Name)}
				if i != j {
					text, want = objectOf(keys[i], keys[j]), append(want, strings.ToLower(columns[j].Name))
				}
				got, err := appendedNames(t, text, columns)
				require.NoError(t, err, text)
				require.Equal(t, want, got, text)
			}
		}
	}
}

// Without comments, names match exactly, or by case if that is unambiguous, or are refused.
func TestAppendNamesWithoutComments(t *testing.T) {
	for _, c := range []struct{ table, file, want, refused string }{
		{"t,T_2", "T,t", "t_2,t", ""}, {"t,T_2", "t", "t", ""}, {"t,T_2", "T,t_2", "t,t_2", ""}, {"t,T_2", "T", "", "t or T_2"},
		{"a,a_2", "A", "a", ""}, {"a,a_2", "a,a", "a,a_2", ""}, {"a,a_2", "A,A", "a,a_2", ""}, {"a,a_2", "A,a", "", "a or a_2"},
		{"a,a_3,a_2", "a,a", "", "a or a_3 or a_2"}, {"a,a_3,a_2", "a_2,a,a", "a_2,a,a_3", ""}, {"a", "a,a", "", "several names"},
		{"a b,a b_2", "a  b", "", "a b or a b_2"}, {"a b,a  b", "a  b", "a  b", ""}, {"a_2", "a", "", "no column a"},
	} {
		var columns []ExistingColumn
		for name := range strings.SplitSeq(c.table, ",") {
			columns = append(columns, ExistingColumn{Name: name})
		}
		got, err := appendedNames(t, objectOf(strings.Split(c.file, ",")...), columns)
		if require.Equal(t, c.want, strings.Join(got, ","), "%v: %v", c, err); c.refused != "" {
			require.ErrorContains(t, err, c.refused)
		}
	}
	long := strings.Repeat("x", nameMax)
	_, err := appendedNames(t, objectOf(long+"b"), []ExistingColumn{{long, long + "a"}})
	require.ErrorContains(t, err, "made from another name")
}

// Between the files of one import, the same spelling takes precedence, and an ambiguous one is refused.
func TestNamesAcrossFiles(t *testing.T) {
	table, err := Survey(t.Context(), []File{inMemory(`{"t":1}`), inMemory(`{"T":200,"t":2}`)}, Options{})
	require.NoError(t, err)
	var rows strings.Builder
	require.NoError(t, table.Write(t.Context(), &rows, nil))
	require.Equal(t, "1\t\\N\n2\t200\n", rows.String())
	for _, c := range [][3]string{
		{`{"t":1}`, `{"T":1}{"t":1}`, "can both mean"}, {objectOf("ab", "AB"), objectOf("Ab"), "can mean"},
	} {
		_, err = Survey(t.Context(), []File{inMemory(c[0]), inMemory(c[1])}, Options{})
		require.ErrorContains(t, err, c[2])
	}
	o := Options{ExistingColumns: []ExistingColumn{{"t", ""}, {"T_2", "T"}}}
	_, err = Survey(t.Context(), []File{inMemory(`{"t":1}`), inMemory(`{"T":1}`)}, o)
	require.ErrorContains(t, err, "in another file means column T_2")
}

func TestAppendUnits(t *testing.T) {
	commented := func(comment string) Options {
		o := existing("int")
		o.ExistingColumns = []ExistingColumn{{"a", comment}}
		return o
	}
	checkCases(t, map[string]lossCase{
		"row":   {"a\nlb\n1\n2\n", commented("kg"), "a: 1;2", `the unit "lb" here and the comment "kg"`},
		"cells": {"a\n€1\n", commented("$"), "a: 1", `the unit "€" here and the comment "$"`},
		"none":  {"a\nlb\n1\n2\n", commented(""), "a: 1;2", "none in the table"},
	})
	_, warnings := summary(t, "a\nkg\n1\n2\n", commented("weight (kg)"))
	require.NotContains(t, warnings, "in the table")
}
