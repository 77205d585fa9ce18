package tabular

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/language"
	"golang.org/x/text/message"
)

// checkRule compares the import of a column with its readings, which map the value of an option to the values that print as the
// cells. It returns the number of different readings, up to 2.
func checkRule(t *testing.T, cells []string, option string, readings map[string][]string) int {
	file, distinct := "v;\n"+strings.Join(cells, ";\n")+";\n", make(map[string]bool)
	want := strings.Join(cells, "\n") + "\n"
	for value, values := range readings {
		want = strings.Join(values, "\n") + "\n"
		distinct[want] = true
		_, rows, _ := read(t, file, with(t, "separator", ";", option, value))
		require.Equal(t, want, rows, "%q as %s", cells, value)
	}
	if len(distinct) < 2 {
		_, rows, _ := read(t, file, Options{Separator: ";"})
		require.Equal(t, want, rows, "%q", cells)
		return len(distinct)
	}
	var question *AmbiguousError
	_, err := Survey(t.Context(), []File{inMemory(file)}, Options{Separator: ";"})
	require.ErrorAs(t, err, &question, "%q", cells)
	require.Equal(t, option, question.Option)
	require.Len(t, question.Readings, len(readings), "%q", cells)
	return 2
}

// Random dates are converted if one order prints them back, asked about if several do with different values, and else text.
// Package time is the reference.
func TestRoundTripOfDates(t *testing.T) {
	random, outcomes := rand.New(rand.NewPCG(1, 2)), [3]int{}
	for range 600 {
		cells := make([]string, 1+random.IntN(3))
		field := func() int { return 1 + random.IntN([]int{9, 12, 31, 60}[random.IntN(4)]) }
		for i := range cells {
			cells[i] = fmt.Sprintf("%02d/%02d/%02d", field(), field(), field())
		}
		readings := make(map[string][]string)
		for order, layout := range map[string]string{"dmy": "02/01/06", "mdy": "01/02/06", "ymd": "06/01/02"} {
			for _, cell := range cells {
				day, err := time.Parse(layout, cell)
				if err != nil || day.Format(layout) != cell {
					delete(readings, order)
					break
				}
				if day.Year() >= defaultFirstYear+100 {
					day = day.AddDate(-100, 0, 0)
				}
				readings[order] = append(readings[order], day.Format(time.DateOnly))
			}
		}
		outcomes[checkRule(t, cells, "date-order", readings)]++
	}
	require.Greater(t, slices.Min(outcomes[:]), 50, outcomes)
}

// The same holds for numbers, with the printers of two locales as the reference.
func TestRoundTripOfNumbers(t *testing.T) {
	printers := map[string]*message.Printer{".": message.NewPrinter(language.English), ",": message.NewPrinter(language.German)}
	random, outcomes := rand.New(rand.NewPCG(3, 4)), [3]int{}
	for range 600 {
		cells, scale := make([]string, 1+random.IntN(3)), random.IntN(4)
		for i := range cells {
			value := -1 - random.Float64()*[]float64{900, 9e4, 9e7}[random.IntN(3)]
			cells[i] = printers[[]string{".", ","}[random.IntN(2)]].Sprintf("%.*f", scale, value)
			if random.IntN(20) == 0 {
				cells[i] = "-0" + cells[i][1:]
			}
		}
		readings := make(map[string][]string)
		for decimal, printer := range printers {
			for _, cell := range cells {
				literal := strings.NewReplacer(decimal, ".", ".", "", ",", "").Replace(cell)
				_, fraction, _ := strings.Cut(literal, ".")
				if value, err := strconv.ParseFloat(literal, 64); err != nil || printer.Sprintf("%.*f", len(fraction), value) != cell {
					delete(readings, decimal)
					break
				}
				readings[decimal] = append(readings[decimal], literal)
			}
		}
		outcomes[checkRule(t, cells, "decimal", readings)]++
	}
	require.Greater(t, slices.Min(outcomes[:]), 30, outcomes)
}

func TestRoundTripCases(t *testing.T) {
	const lists = "a,b\nx,1\ny,\"2,2\"\n"
	checkCases(t, map[string]lossCase{
		"lists":           {text: lists, cells: "a|b: x|1;y|2,2", warning: "is text"},
		"lists by option": {lists, with(t, "decimal", ","), "a|b: x|1;y|2.2", "read as 2.2"},
		"plus and groups": {text: "a,b\nx,+34 612 345 678\n", cells: "a|b: x|+34 612 345 678", warning: "plus sign"},
		"tabs":            {text: "a\tb\nx\t12,5\ny\t7\n", cells: "a|b: x|12.5;y|7", warning: "read as 12.5"},
		"semicolons":      {text: "a;b\nx;1\ny;2,2\n", cells: "a|b: x|1;y|2.2", warning: "read as 2.2"},
		"only year first": {text: "a\n99-01-31\n", cells: "a: 1999-01-31", warning: "two-digit years"},
		"any name":        {text: "version,score\n1.10,3:45\n", cells: "version|score: 1.10|03:45:00", warning: "hours and minutes"},
	})
	_, err := Survey(t.Context(), []File{inMemory("date\n14-02-01\n")}, Options{})
	require.ErrorContains(t, err, "can be 2001-02-14 or 2014-02-01")
}
