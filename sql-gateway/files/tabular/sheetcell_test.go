package tabular

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// The content of a malformed cell is kept, or the sheet is refused.
func TestMalformedCells(t *testing.T) {
	for _, content := range []string{
		`<c><is><t>hi</t></is></c>`, `<c t="str"><is><t>hi</t></is></c>`, `<c t="s"><v/><is><r><t>hi</t></r></is></c>`,
		`<c t="inlineStr"><v>hi</v><is/></c>`, `<c t="inlineStr"><v>hi</v></c>`, `<c t="b"><v>hi</v></c>`,
		`<c t="str"><v>hi</v><is><t>hi</t></is><extLst><ext>x</ext></extLst></c>`,
	} {
		book := sheetOf(t, sheetHeader+"<row>"+content+"</row>")
		checkCases(t, map[string]lossCase{content: {book, Options{Header: WithHeader}, "a: hi", ""}})
	}
	for content, want := range map[string]string{
		`<c><v>1</v><is><t>hi</t></is></c>`: "both the value 1 and the inline string hi",
		`<c><v>1</v><v>2</v></c>`:           "row 2, column 1: more than one value",
		`<c><v>1<b>2</b></v></c>`:           "unexpected element b",
		`<c>hi</c>`:                         "text outside",
		`<c><t>hi</t></c>`:                  "text outside",
		`<c><is>hi</is></c>`:                "text outside",
		`<c><is><r><b>hi</b></r></is></c>`:  "text outside",
		`<c><is><t>a</t><t>b</t></is></c>`:  "more than one text",
		`<c/><v>1</v>`:                      "in no cell",
	} {
		_, err := Survey(t.Context(), []File{inMemory(sheetOf(t, sheetHeader+"<row>"+content+"</row>"))}, Options{})
		require.ErrorContains(t, err, want, content)
	}
	_, err := Survey(t.Context(), []File{inMemory(sheetOf(t, sheetHeader, "<si>hi</si>"))}, Options{})
	require.ErrorContains(t, err, "text outside")
}

// A time is as exact as its digits allow, or its rounding is reported. Whole milliseconds stay so, without a report.
func TestSheetMicroseconds(t *testing.T) {
	const day = secondsPerDay * 1e6
	coarse, fine := parseNumberFormat("y-m-d h:mm:ss"), parseNumberFormat("y-m-d h:mm:ss.000000")
	random := rand.New(rand.NewPCG(1, 2))
	for _, c := range []struct {
		first     int64
		digits    int
		tolerance float64
	}{{0, 15, 0}, {0, -1, 0}, {46000, 15, 10}, {46000, 16, 5}, {46000, -1, 5}} { // a last digit of 0 is not written
		convert := func(f numberFormat, micros int64) (int64, bool) {
			stored := strconv.FormatFloat(float64(micros)/day, 'g', c.digits, 64)
			days, err := strconv.ParseFloat(stored, 64)
			require.NoError(t, err)
			return f.microseconds(days, stored)
		}
		for range 5000 {
			want := c.first*day + random.Int64N(day)
			for _, f := range []numberFormat{coarse, fine} {
				if got, rounded := convert(f, want); !rounded {
					require.InDelta(t, want, got, c.tolerance, "%v", c)
				}
			}
			got, rounded := convert(coarse, want/1000*1000)
			require.Equal(t, want/1000*1000, got)
			require.False(t, rounded)
		}
	}
	var r record
	require.Equal(t, "2026-03-21 08:17:15.4165", string(new(sheetCells).number("46102.3453173206", coarse).text))
	coarse.explain(&r, "46102.50000000006", new(sheetCells).number("46102.50000000006", coarse))
	require.Equal(t, []warning{{"times are rounded to milliseconds", "46102.50000000006 is read as 2026-03-21 12:00:00"}}, r.warnings)
}
