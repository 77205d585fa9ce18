package tabular

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const sheetHeader = `<row><c t="inlineStr"><is><t>a</t></is></c></row>`

// Every source of strings decodes escapes in the same way.
func TestSheetStrings(t *testing.T) {
	const sharedRow = sheetHeader + `<row><c t="s"><v>1</v></c></row>`
	for _, c := range []struct{ raw, cell, warning string }{
		{"hi _xD83D__xDE00_!", "hi 😀!", ""}, {"_xd842__xdfb7_", "𠮷", ""}, {"a_x000D_b", `a\rb`, ""},
		{"_x005F_x000D_", "_x000D_", ""}, {"a_x12_x", "a_x12_x", ""}, {"a_xD83D_b", "a_xD83D_b", "unpaired surrogate"},
		{"img_x1024_y", "imgဤy", "img_x1024_y is read as imgဤy"},
	} {
		plain, runs := "<t>"+c.raw+"</t>", "<r><t>"+c.raw+"</t></r><rPh><t>reading</t></rPh>"
		cases := make(map[string]lossCase)
		for source, book := range map[string]string{
			"shared":      sheetOf(t, sharedRow, "<si/>", "<si>"+plain+"</si>"),
			"shared runs": sheetOf(t, sharedRow, "<si/>", "<si>"+runs+"</si>"),
			"inline":      sheetOf(t, sheetHeader+`<row><c t="inlineStr"><is>`+plain+`</is></c></row>`),
			"inline runs": sheetOf(t, sheetHeader+`<row><c t="inlineStr"><is>`+runs+`</is></c></row>`),
			"formula":     sheetOf(t, sheetHeader+`<row><c t="str"><f>B2</f><v>`+c.raw+`</v></c></row>`),
		} {
			cases[source+" "+c.raw] = lossCase{book, Options{Header: WithHeader}, "a: " + c.cell, c.warning}
		}
		checkCases(t, cases)
	}
	const power = `<si><r><t>10</t></r><r><rPr><vertAlign val="superscript"/></rPr><t>2</t></r></si>`
	checkCases(t, map[string]lossCase{
		"superscript": {sheetOf(t, sharedRow, "<si/>", power), Options{Header: WithHeader}, "a: 102", "superscripts"},
	})
	large := "<si><t>" + strings.Repeat("x", 4<<20) + "</t></si>"
	for want, book := range map[string]string{
		"invalid shared string index 1": sheetOf(t, sharedRow, large),
		"XML syntax error":              sheetOf(t, sharedRow, large, "<si><t></si>"),
	} {
		_, err := Survey(t.Context(), []File{inMemory(book)}, Options{})
		require.ErrorContains(t, err, want)
	}
}
