package tabular

import (
	"bytes"
	"compress/gzip"
	"context"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

// order is a row of the test table. Every file variant contains these cells.
type order struct{ id, customer, day, price, paid, note string }

// orders contains the difficult cases: separators, quotes, signs, dates that fix the order of day and month, and a missing value.
var orders = []order{
	{"1", "Müller, Söhne", "2026-12-31", "1234.50", "true", `said "yes"`},
	{"2", "O'Neil & Co", "2026-02-28", "-7.25", "false", ""},
	{"3", "Zoë", "2027-01-15", "0.99", "true", "x; y"},
}

const (
	orderTypes = "id INT,customer VARCHAR(255),day DATE,price DECIMAL(18,2),paid BOOLEAN,note VARCHAR(255)"
	orderRows  = "1\tMüller, Söhne\t2026-12-31\t1234.50\t1\tsaid \"yes\"\n" +
		"2\tO'Neil & Co\t2026-02-28\t-7.25\t0\t\\N\n" +
		"3\tZoë\t2027-01-15\t0.99\t1\tx; y\n"
)

var orderNames = order{"id", "customer", "day", "price", "paid", "note"}

// table formats the orders with a separator, after it has applied change to each.
func table(separator string, change func(*order)) string {
	var b strings.Builder
	for i, o := range append([]order{orderNames}, orders...) {
		if i > 0 && change != nil {
			change(&o)
		}
		for i, cell := range []string{o.id, o.customer, o.day, o.price, o.paid, o.note} {
			if i > 0 {
				b.WriteString(separator)
			}
			if strings.ContainsAny(cell, separator+"\"\n") {
				cell = `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
			}
			b.WriteString(cell)
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// days returns a change that reformats dates. The placeholders are {Y}, {M} and {D}; {m} and {d} without leading zeros; {y} for a
// two-digit year; and {B} and {b} for the full and the short month name.
func days(form string) func(*order) {
	names := map[string]string{"01": "January", "02": "February", "12": "December"}
	return func(o *order) {
		y, m, d := o.day[:4], o.day[5:7], o.day[8:]
		o.day = strings.NewReplacer("{Y}", y, "{M}", m, "{D}", d, "{y}", y[2:],
			"{m}", strings.TrimPrefix(m, "0"), "{d}", strings.TrimPrefix(d, "0"),
			"{B}", names[m], "{b}", names[m][:3]).Replace(form)
	}
}

// prices returns a change that replaces prices, given as pairs of old and new text.
func prices(pairs ...string) func(*order) {
	return func(o *order) {
		for i := 0; i < len(pairs); i += 2 {
			if o.price == pairs[i] {
				o.price = pairs[i+1]
				return
			}
		}
	}
}

func encoded(e encoding.Encoding, text string) string {
	out, err := e.NewEncoder().String(text)
	if err != nil {
		panic(err)
	}
	return out
}

func lines(text, end string) string { return strings.ReplaceAll(text, "\n", end) }

func eachLine(text string, change func(string) string) string {
	all := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	for i := range all {
		all[i] = change(all[i])
	}
	return strings.Join(all, "\n") + "\n"
}

// forms returns the table in the variants that spreadsheets, other programs, Windows and people produce.
func forms() map[string]string {
	plain := table(",", nil)
	rows := strings.SplitAfter(plain, "\n")
	all := map[string]string{
		"plain": plain, "semicolons": table(";", nil), "tabs": table("\t", nil), "bars": table("|", nil),
		"Windows": lines(plain, "\r\n"), "old Mac": lines(plain, "\r"),
		"no end of line": strings.TrimSuffix(plain, "\n"), "many ends of lines": plain + "\n\n\n",
		"byte-order mark":       "\xef\xbb\xbf" + plain,
		"UTF-16 of Excel":       encoded(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), table("\t", nil)),
		"UTF-16, big end first": encoded(unicode.UTF16(unicode.BigEndian, unicode.UseBOM), plain),
		"UTF-16 without a mark": encoded(unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), plain),
		"Windows-1252":          encoded(charmap.Windows1252, table(";", nil)),
		"sep=":                  "sep=;\n" + table(";", nil), "SEP= with Windows's lines": lines("SEP=,\n"+plain, "\r\n"),
		"title": "Orders 2026\n\n" + plain, "title in a table": "Orders 2026,,,,,\n,,,,,\n" + plain,
		"comments":     "# exported 2027-01-16\n" + plain,
		"source below": plain + "\nSource: the shop\n", "total": plain + "Total,,,1228.24,,\n",
		"sum behind a gap":   plain + ",,,,,\nSumme,,,1228.24,,\n",
		"empty rows":         strings.Join(rows, "\n"),
		"rows of separators": lines(strings.Join(rows[:2], "")+",,,,,\n"+strings.Join(rows[2:], ""), "\r\n"),
		"code block":         "```\n" + plain + "```\n", "code block of a language": "```csv\n" + plain + "```\n",
		"separators at ends": eachLine(plain, func(l string) string { return l + "," }),
		"quotes everywhere": eachLine(table("\t", nil), func(l string) string {
			cells := strings.Split(l, "\t")
			for i, c := range cells {
				if !strings.HasPrefix(c, `"`) {
					cells[i] = `"` + c + `"`
				}
			}
			return strings.Join(cells, ",")
		}),
		"spaces around separators": eachLine(table("|", nil), func(l string) string { return strings.ReplaceAll(l, "|", " | ") }),
		"spaces at ends":           eachLine(plain, func(l string) string { return l + "  " }),
		"units below the names":    rows[0] + ",,,EUR,,\n" + strings.Join(rows[1:], ""),
		"backslashes":              strings.ReplaceAll(plain, `""yes""`, `\"yes\"`),
		"MySQL's": eachLine(table("\t", func(o *order) {
			if o.note == "" {
				o.note = `\N`
			}
		}), func(l string) string {
			return strings.ReplaceAll(strings.ReplaceAll(l, `"said`, "said"), `""yes"""`, `"yes"`)
		}),
	}
	for name, change := range map[string]func(*order){
		"German dates": days("{D}.{M}.{Y}"), "German dates without zeros": days("{d}.{m}.{Y}"), "short German dates": days("{D}.{M}.{y}"),
		"American dates": days("{m}/{d}/{Y}"), "American dates with zeros": days("{M}/{D}/{Y}"),
		"French dates": days("{D}/{M}/{Y}"), "dashes": days("{D}-{M}-{Y}"),
		"slashes, year first": days("{Y}/{M}/{D}"), "points, year first": days("{Y}.{M}.{D}"),
		"short months": days("{d} {b} {Y}"), "dashes and months": days("{D}-{b}-{Y}"),
		"long months": days("{B} {d}, {Y}"), "months of two digits of years": days("{D}-{b}-{y}"),
		"midnight": days("{Y}-{M}-{D} 00:00:00"), "ISO midnight": days("{Y}-{M}-{D}T00:00:00"),
		"thousands": prices("1234.50", "1,234.50"), "decimal commas": prices("1234.50", "1.234,50", "-7.25", "-7,25", "0.99", "0,99"),
		"spaces in numbers":      prices("1234.50", "1 234,50", "-7.25", "-7,25", "0.99", "0,99"),
		"apostrophes in numbers": prices("1234.50", "1'234.50"),
		"accounting":             prices("-7.25", "(7.25)"), "typographic minus": prices("-7.25", "−7.25"),
		"minus behind":   prices("-7.25", "7.25-"),
		"dollars":        prices("1234.50", "$1,234.50", "-7.25", "-$7.25", "0.99", "$0.99"),
		"euros":          prices("1234.50", "1.234,50 €", "-7.25", "-7,25 €", "0.99", "0,99 €"),
		"currency codes": prices("1234.50", "1234.50 EUR", "-7.25", "-7.25 EUR", "0.99", "0.99 EUR"),
		"plus signs":     prices("1234.50", "+1234.50", "0.99", "+0.99"), "no zero before the point": prices("0.99", ".99"),
		"TRUE and FALSE":  func(o *order) { o.paid = strings.ToUpper(o.paid) },
		"True and False":  func(o *order) { o.paid = strings.ToUpper(o.paid[:1]) + o.paid[1:] },
		"no-break spaces": func(o *order) { o.id, o.price = "\u00a0"+o.id, o.price+"\u00a0" },
	} {
		all[name] = table(";", change)
	}
	return all
}

// About seventy variants of one table yield the same columns and rows, except that dates with a time become DATETIME.
func TestFileVariantsYieldSameTable(t *testing.T) {
	all := forms()
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, err := z.Write([]byte(all["plain"]))
	require.NoError(t, err)
	require.NoError(t, z.Close())
	all["gzip"] = packed.String()
	s, err := zstd.NewWriter(nil)
	require.NoError(t, err)
	all["zstd"] = string(s.EncodeAll([]byte(all["plain"]), nil))
	require.Greater(t, len(all), 60)
	for name, text := range all {
		t.Run(name, func(t *testing.T) {
			columns, rows, _ := read(t, text, Options{})
			types, want := orderTypes, orderRows
			if strings.HasSuffix(name, "midnight") {
				types = strings.Replace(types, "day DATE", "day DATETIME", 1)
				want = strings.NewReplacer("-31\t", "-31 00:00:00\t", "-28\t", "-28 00:00:00\t", "-15\t", "-15 00:00:00\t").Replace(want)
			}
			if name == "quotes everywhere" {
				want = strings.Replace(want, `\N`, "", 1)
			}
			require.Equal(t, types, strings.Join(columns, ","))
			require.Equal(t, want, rows)
		})
	}
}

// The findings name the outlier that makes a mostly typed column text, and the numeric columns that may hold dates. Spreadsheet
// errors count as missing values.
func TestTypeHints(t *testing.T) {
	for cells, want := range map[string]string{
		"1.5 about_7 2.5":         "column price is text, because of about_7 in line 3",
		"2026-02-01 2026-02-30":   "column price is text, because of 2026-02-30 in line 3",
		"45670 45671":             "",
		"a b 7":                   "",
		"1.5 #DIV/0! #REF! 2.5":   "2 values such as #DIV/0! in line 3 became NULL",
		"10.0.0.1 10.0.0.2 x.y.z": "",
	} {
		_, _, table := read(t, "price|\n"+strings.ReplaceAll(cells, " ", "|\n")+"|\n", Options{})
		require.Len(t, table.Findings, 1+min(len(want), 1), cells)
		require.Contains(t, strings.Join(table.Findings, "\n"), want)
	}
	_, _, days := read(t, "order date,day\n45670,20261231\n45671,20270115\n", Options{})
	require.Contains(t, days.Findings[1], "'1899-12-30' + INTERVAL `order date` DAY")
	require.Contains(t, days.Findings[2], "CAST(`day` AS DATE)")
}

// A file that cannot be read as a table is rejected with the reason.
func TestSurveyRejectsInvalidFiles(t *testing.T) {
	for text, want := range map[string]string{
		"":                            "the file is empty",
		"\n\n":                        "the file is empty",
		"a,b\n1,2\n1,2,3\n3,4\n":      "line 3 has 3 cells, but there are 2 columns",
		"a,b\n1,\"x\n2,y\n":           "line 2: unterminated quoted cell",
		"a\n\xcf\xf0\xe8\xe2\xe5\xf2": "its encoding cannot be detected",
		"day\n03/04/2026\n":           "03/04/2026 in column day can be 2026-04-03 or 2026-03-04",
	} {
		_, err := Survey(context.Background(), []File{inMemory(text)}, Options{})
		require.ErrorContains(t, err, want, "%q", text)
	}
}
