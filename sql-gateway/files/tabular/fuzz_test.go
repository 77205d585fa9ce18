package tabular

import (
	"bytes"
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// For any input, either Survey fails or Write produces the number of rows and columns that Survey reported.
func FuzzSurvey(f *testing.F) {
	f.Add(people)
	f.Add("sep=;\nkg;n\n1.234;1\n5,5;(2)\n")
	f.Add("\xff\xfea\x00\n\x00")
	f.Add("a\tb\n\\N\t\"x\\\"y\"\n")
	f.Add("d|t\n1/2/2026|1:30 PM\n3e400|-\n")
	f.Add(`[{"a":1,"b":"x\n"},{"b":{"c":[1]}}]`)
	f.Add("[[\"a\"],[NaN],[{\"b\":1e999}]]")
	f.Add("a,b\r\"x\"y\",1\r\rTotal,1\n")
	f.Add("a\tb\nNULL\tx\\\n\xfc\n")
	f.Add("a  b\n# c\n1  \"x\"\na  b\n")
	f.Add(`{"a":{"0":1,"1":2},"b":{"0":"x","1":null}}`)
	f.Add(`{"n":1,"d":{"r":[{"a":1},2]}}`)
	f.Fuzz(checkSurvey)
}

func FuzzSheet(f *testing.F) {
	f.Add(sheetRows)
	f.Fuzz(func(t *testing.T, rows string) { checkSurvey(t, sheetOf(t, rows)) })
}

func FuzzArchive(f *testing.F) {
	f.Add(zipOf(f, "a.csv", people))
	f.Add(sheetOf(f, sheetRows))
	f.Fuzz(checkSurvey)
}

func FuzzParquet(f *testing.F) {
	f.Add(nestedParquet(f))
	f.Fuzz(checkSurvey)
}

func checkSurvey(t *testing.T, text string) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Second) // a few bytes can hold billions of rows
	defer cancel()
	o := Options{Order: DayFirst, Decimal: '.', Member: "*", Header: Header(len(text) % 3)}
	o.SkipBadRows = len(text)%2 == 0
	table, err := Survey(ctx, []File{inMemory(text)}, o)
	if err != nil {
		return
	}
	var out bytes.Buffer
	require.NoError(t, table.Write(t.Context(), &out, nil))
	require.NoError(t, table.WriteRejects(t.Context(), new(bytes.Buffer)))
	rows, separators := countMarks(out.Bytes())
	require.EqualValues(t, table.Rows, rows)
	require.EqualValues(t, table.Rows*int64(max(len(table.Columns)-1, 0)), separators)
}

// countMarks counts the unescaped newlines and tabs.
func countMarks(text []byte) (lines, separators int) {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '\n':
			lines++
		case '\t':
			separators++
		}
	}
	return lines, separators
}
