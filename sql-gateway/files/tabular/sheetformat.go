package tabular

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// numberFormat is the meaning that a display format gives a number.
type numberFormat struct {
	date, clock bool
	elapsed     bool   // hours may exceed 23
	width       int    // the number is a code that is padded with zeros to this width
	text        string // shown with the number, such as a currency
	// month is true if a month or a year is shown. Without them, a small number with a clock is a duration.
	month   bool
	percent bool
	micros  bool // seconds have more than three decimal places
	// plain is true if a number is shown as itself, apart from rounding, separators, percent and text.
	plain bool
	code  string // for messages
}

// durationMax is the number of days below which a time without month and year is a duration. As a date it would be in 1927.
const durationMax = 10_000

// explain adds a warning to r unless c is the stored number in a plain format, or an ordinary date or time in a format for it.
func (f numberFormat) explain(r *record, stored string, c cell) {
	example := func() string { return shorten(stored) + " is read as " + shorten(string(c.text)) }
	isDate := c.form == dated && len(c.text) >= len(time.DateOnly) && c.text[4] == '-'
	if c.form == dated {
		days, err := strconv.ParseFloat(stored, 64)
		if _, rounded := f.microseconds(days, stored); rounded && err == nil {
			r.warnWith("times are rounded to milliseconds", example())
		}
	}
	switch {
	case isDate && (!f.month || string(c.text) < "1901"):
		r.warnWith("numbers with the format "+f.code+" are read as dates", example())
	case c.form == dated && !isDate && !f.elapsed && (f.date || string(c.text) >= "24" || c.text[2] != ':'):
		r.warnWith("numbers with the format "+f.code+" are read as durations", example())
	case c.form == dated:
	case f.width > 0 && string(c.text) != stored && c.form == verbatim:
		r.warnWith("numbers are padded with zeros, as their format "+f.code+" shows them", example())
	case f.percent:
		r.warnWith("percentages are stored as fractions, 1 for 100%", string(c.text))
	case !f.plain:
		r.warnWith("numbers are stored without their format "+f.code, string(c.text))
	}
	if f.text != "" && c.form != dated {
		r.warn("numbers are stored without the text " + shorten(f.text) + " of their format")
	}
}

// readFormats finds the format of each cell style. The workbook's own definitions come first, whatever their IDs are: some writers
// count from 60.
func (w *workbook) readFormats() error {
	type format struct {
		ID   int    `xml:"numFmtId,attr"`
		Code string `xml:"formatCode,attr"`
	}
	var styles struct {
		Own   []format `xml:"numFmts>numFmt"`
		Cells []format `xml:"cellXfs>xf"`
	}
	err, byID := w.decodePart("xl/styles.xml", &styles), make(map[int]*numberFormat)
	for _, f := range styles.Own {
		if f.Code != "" {
			byID[f.ID] = new(parseNumberFormat(f.Code))
		}
	}
	if len(styles.Cells) == 0 { // a workbook need not have styles
		styles.Cells = []format{{}}
	}
	for _, f := range styles.Cells {
		byID[f.ID] = cmp.Or(byID[f.ID], new(builtinFormat(f.ID)))
		w.cells.formats = append(w.cells.formats, byID[f.ID])
	}
	return err
}

// builtinFormat returns a format of ECMA-376, part 1, 18.8.30. Other IDs stand for the general format.
func builtinFormat(id int) (f numberFormat) {
	switch {
	case id >= 18 && id <= 21, id == 32, id == 33, id >= 45 && id <= 47, id == 75, id == 76, id >= 78 && id <= 80:
		f = numberFormat{clock: true, elapsed: id == 46 || id == 79}
	case id >= 14 && id <= 22, id >= 27 && id <= 36, id >= 50 && id <= 58, id >= 71 && id <= 81:
		f = numberFormat{date: true, month: true, clock: id == 22 || id == 77}
	case id >= 5 && id <= 8, id == 42, id == 44:
		f = numberFormat{plain: true, text: "¤"} // the currency of the reader's locale
	case id >= 59 && id <= 62, id >= 67 && id <= 70: // Thai numbers
	default:
		f = numberFormat{plain: true, percent: id == 9 || id == 10}
	}
	f.code = cmp.Or(builtinCodes[id], fmt.Sprintf("number %d", id))
	return f
}

// builtinCodes has the codes of the built-in time formats that do not depend on the locale.
var builtinCodes = map[int]string{
	15: "d-mmm-yy", 16: "d-mmm", 17: "mmm-yy", 18: "h:mm AM/PM", 19: "h:mm:ss AM/PM", 20: "h:mm", 21: "h:mm:ss",
	45: "mm:ss", 46: "[h]:mm:ss", 47: "mm:ss.0",
}

var (
	// minutes matches the letters m that are not months, with the hours or seconds that show it.
	minutes = regexp.MustCompile(`h[^a-z]*mm?\b|\bmm?[^a-z]*s|hmm?`)
	// scaled matches the comma that divides a number by 1000.
	scaled = regexp.MustCompile(`[0#?],+([^0#?,]|$)`)
	// decoration matches what changes only the look of a section: padding, colors, locales and currencies, spaces and signs.
	decoration = regexp.MustCompile(`[_*].|\[[a-zA-Z$][^]]*]|\\[ ()-]|"[ -]*"|(?i)general|[-+0#?.,/eE%@ ();]`)
)

func parseNumberFormat(code string) (f numberFormat) {
	var tokens []byte
	for i := 0; i < len(code) && code[i] != ';'; i++ {
		switch c := code[i]; c {
		case '\\':
			_, size := utf8.DecodeRuneInString(code[i+1:])
			f.text, i = f.text+code[i+1:i+1+size], i+size
		case '_', '*':
			i++
		case '"':
			inside, _, _ := strings.Cut(code[i+1:], `"`)
			f.text, i = f.text+inside, i+len(inside)+1
		case '[':
			inside, _, _ := strings.Cut(code[i+1:], "]")
			f.elapsed = f.elapsed || inside != "" && strings.Trim(inside, "hHmMsS") == ""
			if symbol, ok := strings.CutPrefix(inside, "$"); ok {
				symbol, _, _ = strings.Cut(symbol, "-")
				f.text += symbol
			}
			i += len(inside) + 1
		default:
			tokens = append(tokens, c)
		}
	}
	letters := strings.NewReplacer("general", "", "am/pm", "h", "aaa", "d").Replace(strings.ToLower(string(tokens)))
	f.clock = f.elapsed || strings.ContainsAny(letters, "hs")
	f.date = !f.elapsed && (strings.ContainsAny(letters, "yd") || !f.clock && strings.Contains(letters, "m"))
	f.month = f.date && strings.ContainsAny(minutes.ReplaceAllString(letters, ""), "ym")
	f.micros = strings.Contains(letters, ".0000")
	f.code, f.percent = shorten(code), strings.Contains(letters, "%")
	if zeros := strings.Count(letters, "0"); zeros > 1 && strings.Trim(letters, "0- ") == "" {
		if f.width = zeros; strings.Contains(letters, "-") {
			f.text += "-"
		}
	}
	for _, r := range letters {
		if unicode.Is(unicode.Sc, r) {
			f.text += string(r)
		}
	}
	f.text = strings.TrimSpace(f.text)
	// The first section is for positive numbers, so a minus or a parenthesis in it shows them as something else.
	signed := f.width == 0 && strings.ContainsAny(strings.ReplaceAll(letters, "e-", ""), "-(")
	f.plain = !signed && !scaled.MatchString(letters) && strings.Trim(decoration.ReplaceAllString(code, ""), f.text+`"\`) == ""
	return f
}

// number converts a numeric value to what its format says it is.
func (s *sheetCells) number(value string, f numberFormat) cell {
	v, err := strconv.ParseFloat(value, 64)
	if err != nil || math.IsNaN(v) || math.IsInf(v, 0) {
		return cell{[]byte(value), verbatim}
	}
	const daysMin, daysMax = -693_593, 2_958_466 // the years 1 to 9999
	if (f.date || f.clock) && v >= daysMin && v < daysMax {
		return s.time(v, value, f)
	}
	switch integer := strings.Trim(value, "0123456789") == ""; {
	case integer && f.width > 0:
		return cell{[]byte(strings.Repeat("0", max(f.width-len(value), 0)) + value), verbatim}
	case integer, exceedsDouble(value, v):
		return cell{[]byte(value), numeric}
	case v == math.Trunc(v) && math.Abs(v) < 1e15:
		return cell{strconv.AppendInt(nil, int64(v), 10), numeric}
	}
	return cell{strconv.AppendFloat(nil, v, 'g', -1, 64), numeric} // files have 1.1 as 1.1000000000000001
}

// exceedsDouble reports whether value, a plain decimal that parses as v, has digits that no printing of v has.
func exceedsDouble(value string, v float64) bool {
	_, fraction, found := strings.Cut(value, ".")
	const exactMax = 15 // characters that every double reproduces
	return found && len(value) > exactMax && strings.Trim(value, "-.0123456789") == "" &&
		strconv.FormatFloat(v, 'f', len(fraction), 64) != value && strconv.FormatFloat(v, 'f', -1, 64) != value
}

// microseconds converts a number of days, which the file spells as stored. A time that differs from a whole millisecond only by
// the imprecision of the number is that millisecond. rounded is true if the difference may have been meant.
func (f numberFormat) microseconds(days float64, stored string) (micros int64, rounded bool) {
	const ( // in microseconds
		day = secondsPerDay * 1e6
		// The errors of a date that is a double, of one with 15 significant digits, and of one that results from arithmetic.
		doubleError, printError, arithmeticError = 1.1, 5, 10
	)
	whole, fraction := math.Modf(days)
	exact := fraction * day
	nearest := math.Round(exact/1e3) * 1e3
	off := math.Abs(exact - nearest)
	if off < 0.5 {
		return int64(whole)*day + int64(nearest), false
	}
	const epsilon = 0x1p-52
	significant := off > (lastPlace(stored)/2+math.Abs(days)*epsilon)*day
	if significant && (f.micros || off > arithmeticError) || f.micros && off > printError {
		return int64(whole)*day + int64(math.Round(exact)), false
	}
	return int64(whole)*day + int64(nearest), significant || off > printError || f.micros && off > doubleError
}

// lastPlace returns the place value of the last digit of a number.
func lastPlace(number string) float64 {
	mantissa, exponent, _ := strings.Cut(strings.ToLower(number), "e")
	_, fraction, _ := strings.Cut(mantissa, ".")
	power, _ := strconv.Atoi(exponent) // 0 if there is none
	return math.Pow10(power - len(fraction))
}

// time converts a number of days, which the file spells as stored.
func (s *sheetCells) time(days float64, stored string, f numberFormat) cell {
	const day = secondsPerDay * 1e6 // in microseconds
	micros, _ := f.microseconds(days, stored)
	if f.elapsed || f.clock && !f.month && days < durationMax || f.clock && micros > 0 && micros < day && !s.from1904 {
		return cell{appendDuration(nil, micros, time.Microsecond), dated}
	}
	epoch := time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)
	switch { // spreadsheets count a 29 February 1900
	case s.from1904:
		epoch = time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)
	case days >= 60 && days < 61:
		return cell{[]byte("1900-02-29"), dated}
	case days >= 1 && days < 60:
		micros += day
	}
	layout := datetimeLayout
	if !f.clock && micros%day == 0 {
		layout = time.DateOnly
	}
	return cell{time.UnixMicro(epoch.UnixMicro()+micros).UTC().AppendFormat(nil, layout), dated}
}
