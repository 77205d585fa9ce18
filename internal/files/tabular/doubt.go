package tabular

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// doubts are what a person may want to look at in a column that is read as k.
func (c *column) doubts(k kind) []string {
	switch {
	case k == text && c.stray.line > 0 && c.digits*2 >= c.values:
		return []string{fmt.Sprintf("%s: column %s is text, because of %s in line %d", c.stray.file, c.name, shorten(c.stray.value), c.stray.line)}
	case k == pointNumber && c.mayBeDigitsOfDates():
		return []string{fmt.Sprintf("column %s has numbers: if they are dates, CAST(`%s` AS DATE) reads them", c.name, c.name)}
	case k == pointNumber && c.mayBeDays():
		return []string{fmt.Sprintf("column %s has numbers: if they are the days of a spreadsheet, '1899-12-30' + INTERVAL `%s` DAY is the date", c.name, c.name)}
	}
	return nil
}

func (c *column) isNamedDate() bool {
	name := strings.ToLower(c.name)
	return strings.Contains(name, "date") || strings.Contains(name, "datum") || name == "day"
}

// mayBeDigitsOfDates: 20261231 is a date in many an export.
func (c *column) mayBeDigitsOfDates() bool {
	most := string(c.numbers[pointNumber].greatest)
	return c.isNamedDate() && c.numbers[pointNumber].scale == 0 && len(most) == 8 && (most[:2] == "19" || most[:2] == "20")
}

// mayBeDays: spreadsheets keep dates as days since 1899-12-30, and write those where a cell has lost its format.
func (c *column) mayBeDays() bool {
	most := string(c.numbers[pointNumber].greatest)
	return c.isNamedDate() && c.numbers[pointNumber].scale == 0 && len(most) == 5 && most >= "20000" && most < "80000"
}

// shorten cuts a value that is too long for a message.
func shorten(value string) string {
	const most = 40
	if utf8.RuneCountInString(value) > most {
		return string([]rune(value)[:most]) + "…"
	}
	return value
}
