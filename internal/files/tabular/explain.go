package tabular

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// hints returns messages about a column of kind k whose inferred type the user may want to check.
func (c *column) hints(k kind) []string {
	switch {
	case k == text && c.outlier.line > 0 && c.digits*2 >= c.values:
		return []string{
			fmt.Sprintf("%s: column %s is text, because of %s in line %d", c.outlier.file, c.name, shorten(c.outlier.value), c.outlier.line),
		}
	case k == pointNumber && c.mayBeCompactDates():
		return []string{fmt.Sprintf("column %s is numeric; if it holds dates, convert them with CAST(`%s` AS DATE)", c.name, c.name)}
	case k == pointNumber && c.mayBeSerialDates():
		return []string{fmt.Sprintf(
			"column %s is numeric; if it holds spreadsheet serial dates, convert them with '1899-12-30' + INTERVAL `%s` DAY",
			c.name, c.name)}
	}
	return nil
}

func (c *column) hasDateName() bool {
	name := strings.ToLower(c.name)
	return strings.Contains(name, "date") || strings.Contains(name, "datum") || name == "day"
}

// mayBeCompactDates reports whether the column may hold dates in the form 20261231, which many exports use.
func (c *column) mayBeCompactDates() bool {
	most := string(c.numbers[pointNumber].greatest)
	return c.hasDateName() && c.numbers[pointNumber].scale == 0 && len(most) == 8 && (most[:2] == "19" || most[:2] == "20")
}

// mayBeSerialDates reports whether the column may hold days since 1899-12-30. Spreadsheets store dates that way and export the
// number if a cell has lost its date format.
func (c *column) mayBeSerialDates() bool {
	most := string(c.numbers[pointNumber].greatest)
	return c.hasDateName() && c.numbers[pointNumber].scale == 0 && len(most) == 5 && most >= "20000" && most < "80000"
}

// shorten truncates a value that is too long for a message.
func shorten(value string) string {
	const most = 40
	if utf8.RuneCountInString(value) > most {
		return string([]rune(value)[:most]) + "…"
	}
	return value
}
