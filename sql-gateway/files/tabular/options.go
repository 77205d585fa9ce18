package tabular

import (
	"fmt"
	"strconv"
	"strings"
)

// Options resolves ambiguities and overrides detection. With the zero value, everything is detected.
type Options struct {
	// Encoding is a WHATWG encoding name, such as windows-1251.
	Encoding string
	// Separator is the cell separator: one or more ASCII characters.
	Separator string
	// Spaces makes runs of spaces the separator.
	Spaces bool
	// Comment begins the lines that are left out. If it is empty, comments are detected.
	Comment string
	// SkipBadRows leaves out malformed records, and those with a cell that is not of its given type. See Table.WriteRejects.
	SkipBadRows bool
	// JSONPath has the keys, joined by points, that lead to the rows within a JSON object. With $, the object itself is a row.
	JSONPath string
	Dialect  Dialect
	Header   Header
	// Skip is the number of records before the header, or before the first row if there is none. If it is 0, titles are detected.
	Skip int
	// KeepRows makes a row of every record after the header, and adds columns for records that are wider than the header.
	KeepRows bool
	// Order is the order of day and month in numeric dates.
	Order Order
	// FirstYear is the first of the hundred years that two-digit years stand for. If it is 0, defaultFirstYear applies.
	FirstYear int
	// Decimal is the decimal separator: a point or a comma.
	Decimal byte
	// AxisOrder is the order of the coordinates in WKT and WKB for a column with SRID 4326.
	AxisOrder AxisOrder
	// AllText makes every column text, with the cells as the file has them. Types takes precedence.
	AllText bool
	// Types maps lower-case column names to SQL types.
	Types map[string]string
	// Existing is like Types, for the table that the rows will be appended to. It may have other columns too. It overrides Types.
	Existing map[string]string
	// ExistingColumns lists the columns of that table, or of Target, in their order.
	ExistingColumns []ExistingColumn
	// Defaults holds the lower-case names of the existing table's columns whose default is not NULL.
	Defaults map[string]bool
	// Sheet is the name or the number, from 1, of a workbook's sheet.
	Sheet string
	// Member is the name of a file in a zip archive. It may contain wildcards.
	Member string
	// Target is the table that the rows will be loaded into, if it already exists.
	Target *Target
	// InPlace is for files that are queried and not imported.
	InPlace
	// Read, if not nil, is called with the number of file bytes read since its last call.
	Read func(n int)
	// Spell formats an option of Set for messages. If it is nil, options appear as command-line flags.
	Spell func(name, value string) string
}

// InPlace has the options of DetectText.
type InPlace struct {
	// Kind is the kind of text that the files must have. Every record below the header is then a row, and text
	// columns keep the spaces around their cells.
	Kind TextKind
	// SampleLines is the number of lines from which the encoding is detected. If it is 0, all lines are read.
	SampleLines int
	// Names replaces the names of the first columns of delimited text. For JSON, it lists the only keys that matter.
	Names []string
	// Nulls lists the cells without quotes that are NULL. Unless it has the empty one, that is an empty string in a text column.
	Nulls []string
	// Quote replaces the double quote, and NoQuotes makes quotes ordinary characters. EscapedQuotes lets a backslash escape a quote.
	Quote                   byte
	NoQuotes, EscapedQuotes bool
	// FullRows makes a row with too few cells an error.
	FullRows bool
	// SpanMax, if not 0, bounds the bytes of a record that has a quoted line break.
	SpanMax int
}

// TextKind distinguishes the formats of text files. The zero value detects it.
type TextKind uint8

// Values of TextKind.
const (
	DelimitedText TextKind = iota + 1
	JSONText
)

// Header specifies whether a file has a header with column names.
type Header uint8

// Values of Header.
const (
	AnyHeader Header = iota // detect it
	WithHeader
	NoHeader
)

// Dialect names the rules for quotes, backslashes and NULL in a delimited file. The zero value detects them.
type Dialect string

// The dialects.
const (
	// CSV has quotes and no backslash escapes. An empty cell without quotes is NULL.
	CSV Dialect = "csv"
	// TSV has tabs, and neither quotes nor backslash escapes. An empty cell is NULL.
	TSV Dialect = "tsv"
	// Escaped has quotes and backslash escapes, and \N is NULL, as in the files of SELECT ... INTO OUTFILE.
	Escaped Dialect = "escaped"
	// Batch has tabs, backslash escapes and no quotes, and the word NULL is NULL, as in the output of SQL shells in batch mode.
	Batch Dialect = "batch"
	// Outfile is Escaped without quotes, as SELECT ... INTO OUTFILE writes by default.
	Outfile Dialect = "outfile"
	// Copy is the text format of PostgreSQL's COPY. It is Outfile with other escapes.
	Copy Dialect = "copy"
)

// Order is the order of day, month and year in dates such as 03/04/26.
type Order string

// The orders of day, month and year.
const (
	DayFirst   Order = "dmy"
	MonthFirst Order = "mdy"
	YearFirst  Order = "ymd"
)

// Set parses the value of the option with the given name, which is that of its flag in `scree import`.
func (o *Options) Set(name, value string) error {
	want, valid := "", true
	switch name {
	case "encoding":
		o.Encoding = value
	case "sheet":
		o.Sheet = value
	case "member":
		o.Member = value
	case "comment":
		o.Comment = value
	case "json-path":
		o.JSONPath = strings.TrimPrefix(strings.TrimPrefix(value, "$."), ".")
	case "separator":
		if o.Spaces = value == "spaces"; o.Spaces {
			value = " "
		}
		o.Separator = strings.ReplaceAll(value, `\t`, "\t")
		want = `one ASCII character, up to 8 punctuation marks other than " and \, or spaces`
		valid = validSeparator.MatchString(o.Separator)
	case "decimal":
		if want, valid = ". or ,", value == "." || value == ","; valid {
			o.Decimal = value[0]
		}
	case "dialect":
		o.Dialect = Dialect(value)
		want = "csv, tsv, escaped, outfile, copy or batch"
		_, valid = dialects[o.Dialect]
	case "date-order":
		o.Order = Order(value)
		want, valid = "dmy, mdy or ymd", o.Order == DayFirst || o.Order == MonthFirst || o.Order == YearFirst
	case "axis-order":
		o.AxisOrder = AxisOrder(value)
		want, valid = "long-lat or lat-long", o.AxisOrder == LongitudeFirst || o.AxisOrder == LatitudeFirst
	case "header":
		want = "auto, yes or no"
		o.Header, valid = map[string]Header{"auto": AnyHeader, "yes": WithHeader, "no": NoHeader}[value]
	case "skip-rows":
		n, err := strconv.Atoi(value)
		o.Skip, want, valid = n, "a number of rows", err == nil && n >= 0
	case "first-year":
		n, err := strconv.Atoi(value)
		o.FirstYear, want, valid = n, "a year such as 1950", err == nil && n >= 1000 && n <= 9900
	case "type":
		want, valid = "COLUMN=TYPE, such as zip=TEXT", o.setType(value)
	default:
		return fmt.Errorf("unknown option %s", name)
	}
	if !valid {
		return fmt.Errorf("invalid %s: want %s", o.spell(name, strconv.Quote(value)), want)
	}
	return nil
}

func (o *Options) setType(value string) bool {
	at := strings.LastIndexByte(value, '=')
	if at <= 0 || strings.TrimSpace(value[at+1:]) == "" {
		return false
	}
	if o.Types == nil {
		o.Types = make(map[string]string)
	}
	o.Types[strings.ToLower(strings.TrimSpace(value[:at]))] = strings.TrimSpace(value[at+1:])
	return true
}

// existingType returns the type of a column in the table that receives the rows, or "".
func (o *Options) existingType(name string) string {
	if c := o.Target.find(name); c != nil {
		return c.Type
	}
	return o.Existing[strings.ToLower(name)]
}

// spell formats an option for a message. The value may be empty.
func (o *Options) spell(name, value string) string {
	if o.Spell != nil {
		return o.Spell(name, value)
	}
	if strings.ContainsAny(value, " *?()&;|<>$#") && value[0] != '"' {
		value = "'" + value + "'"
	}
	return strings.TrimSpace("--" + name + " " + value)
}

// AmbiguousError reports that a file can be read in several ways.
type AmbiguousError struct {
	// Cause states what is ambiguous, and Question asks a person to choose.
	Cause, Question string
	// Option is the name of the option that decides, for Options.Set.
	Option   string
	Readings []Reading
	remedy   string
}

// Reading is one way to read an ambiguous file.
type Reading struct {
	Meaning string
	// Value is the value of the option that selects this reading.
	Value string
}

// Error implements error.
func (e *AmbiguousError) Error() string { return e.Cause + "; " + e.remedy }

func (o *Options) ambiguous(cause, question, option string, readings ...Reading) error {
	const listed = 8
	var choices []string
	for _, r := range readings[:min(len(readings), listed)] {
		choices = append(choices, o.spell(option, r.Value))
	}
	return &AmbiguousError{cause, question, option, readings, strings.Join(choices, " or ") + " decides"}
}
