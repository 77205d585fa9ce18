package filescan

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/sql-gateway/files/tabular"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Format is the format of files.
type Format uint8

// The formats. Each is a bit, so that they form sets.
const (
	Parquet Format = 1 << iota
	CSV
	JSON

	texts      = CSV | JSON
	allFormats = Parquet | texts
)

var functions = map[string]Format{
	"read_parquet": Parquet, "parquet_scan": Parquet, "read_csv": CSV, "read_csv_auto": CSV,
	"read_json": JSON, "read_json_auto": JSON, "read_ndjson": JSON, "read_ndjson_auto": JSON,
}

// FormatOf returns the format that a table function reads.
func FormatOf(function string) (Format, bool) {
	f, ok := functions[strings.ToLower(function)]
	return f, ok
}

// String returns the name of the format's function.
func (f Format) String() string {
	return map[Format]string{Parquet: "read_parquet", CSV: "read_csv", JSON: "read_json"}[f]
}

// Option is a named argument of a table function. A scalar has one value, and only a struct has keys.
type Option struct {
	Name         string
	Values, Keys []string
}

// ErrOption is the cause of errors about options.
var ErrOption = errors.New("invalid option")

// settings are the parsed options.
type settings struct {
	text tabular.Options
	// filename is the name of the column for the paths, or empty.
	filename string
	// hive is nil if directories become columns wherever all files have the same ones.
	hive      *bool
	hiveTypes map[string]string // by lower-case name
	hiveText  bool

	union, rowNumber, binaryIsText bool
	serial                         bool // a file is not divided among processes
	// allColumns is true if text.Names must name every column.
	allColumns bool
}

const (
	defaultSampleRows = 20480
	defaultSpanMax    = 2_000_000
	spanMaxLimit      = 64 << 20
)

// option describes an option. set returns what it expects if the value is not that.
type option struct {
	formats Format
	set     func(s *settings, o Option) (want string)
}

var aliases = map[string]string{
	"sep": "delim", "separator": "delim", "delimiter": "delim", "dtypes": "types", "column_types": "types", "column_names": "names",
	"null": "nullstr", "maximum_line_size": "max_line_size", "date_format": "dateformat", "timestamp_format": "timestampformat",
}

var options = map[string]option{
	"filename": {allFormats, scalar(func(s *settings, v string) string {
		if on, ok := parseBool(v); !ok {
			s.filename = v
		} else if on {
			s.filename = filenameColumn
		}
		return unless(v != "", "true, false or the name of a column")
	})},
	"hive_partitioning":   {allFormats, flag(func(s *settings, on bool) { s.hive = &on })},
	"hive_types_autocast": {allFormats, flag(func(s *settings, on bool) { s.hiveText = !on })},
	"hive_types":          {allFormats, func(s *settings, o Option) string { return setTypes(&s.hiveTypes, o) }},
	"union_by_name":       {allFormats, flag(func(s *settings, on bool) { s.union = on })},
	"types":               {allFormats, func(s *settings, o Option) string { return setTypes(&s.text.Types, o) }},
	"file_row_number":     {Parquet, flag(func(s *settings, on bool) { s.rowNumber = on })},
	"binary_as_string":    {Parquet, flag(func(s *settings, on bool) { s.binaryIsText = on })},

	"columns": {texts, func(s *settings, o Option) string {
		s.text.Names, s.allColumns = o.Keys, true
		return setTypes(&s.text.Types, o)
	}},
	"all_varchar": {texts, flag(func(s *settings, on bool) { s.text.AllText = on })},
	"auto_detect": {texts, flag(func(*settings, bool) {})}, // only what the other options leave open is detected
	"parallel":    {texts, flag(func(s *settings, on bool) { s.serial = !on })},
	"sample_size": {texts, scalar(func(s *settings, v string) string {
		n, err := strconv.Atoi(v)
		s.text.SampleLines = max(n, 0)
		return unless(err == nil && (n > 0 || n == -1), "a number of rows, or -1 for all")
	})},
	// The content decides.
	"compression":     {texts, oneOf("auto", "auto_detect", "none", "uncompressed", "gzip", "zstd", "bzip2", "xz")},
	"dateformat":      {texts, scalar(setDateOrder)},
	"timestampformat": {texts, scalar(setDateOrder)},
	"date_order":      {texts, shared("date-order", "dmy, mdy or ymd")},
	"first_year":      {texts, shared("first-year", "a year such as 1950")},
	"comment":         {texts, shared("comment", "")},
	"encoding": {texts, scalar(func(s *settings, v string) string {
		s.text.Encoding = cmp.Or(map[string]string{"latin-1": "latin1", "utf8mb4": "utf-8"}[strings.ToLower(v)], v)
		return unless(tabular.IsEncoding(s.text.Encoding), "a name such as utf-8, utf-16, latin-1 or gbk")
	})},
	"header": {texts, flag(func(s *settings, on bool) {
		if s.text.Header = tabular.NoHeader; on {
			s.text.Header = tabular.WithHeader
		}
	})},
	"ignore_errors": {texts, flag(func(s *settings, on bool) { s.text.SkipBadRows = on })},

	"delim":             {CSV, shared("separator", "one ASCII character, or up to 8 punctuation marks")},
	"skip":              {CSV, shared("skip-rows", "a number of rows")},
	"decimal_separator": {CSV, shared("decimal", "'.' or ','")},
	"dialect":           {CSV, shared("dialect", "csv, tsv, escaped, outfile, copy or batch")},
	"new_line":          {CSV, oneOf(`\n`, `\r\n`, `\r`, "\n", "\r\n", "\r")}, // the content decides
	"keep_rows":         {CSV, flag(func(s *settings, on bool) { s.text.KeepRows = on })},
	"null_padding":      {CSV, flag(func(s *settings, on bool) { s.text.FullRows = !on })},
	"names":             {CSV, list(func(s *settings, values []string) { s.text.Names = values })},
	"nullstr":           {CSV, list(func(s *settings, values []string) { s.text.Nulls = values })},
	"quote": {CSV, scalar(func(s *settings, v string) string {
		if s.text.NoQuotes = v == ""; len(v) == 1 {
			s.text.Quote = v[0]
		}
		return unless(v == "" || len(v) == 1 && v[0] > ' ' && v[0] < 0x7f && v[0] != '\\', "one ASCII character, or ''")
	})},
	"escape": {CSV, scalar(func(s *settings, v string) string {
		s.text.EscapedQuotes = v == `\`
		return unless(v == "" || v == `\` || v == string(cmp.Or(s.text.Quote, '"')), "the quote, a backslash, or ''")
	})},
	"max_line_size": {CSV, scalar(func(s *settings, v string) string {
		n, err := strconv.Atoi(v)
		s.text.SpanMax = n
		return unless(err == nil && n > 0 && n <= spanMaxLimit, "a number of bytes up to "+strconv.Itoa(spanMaxLimit))
	})},

	"json_path": {JSON, shared("json-path", "")},
	"format":    {JSON, oneOf("auto", "newline_delimited", "nd", "unstructured", "array")}, // the content decides
	"records":   {JSON, oneOf("auto", "true", "1")},
}

func parseOptions(f Format, given []Option) (*settings, error) {
	s := &settings{text: tabular.Options{Spell: spell}}
	s.text.SampleLines, s.text.SpanMax = defaultSampleRows, defaultSpanMax
	s.text.Kind = map[Format]tabular.TextKind{CSV: tabular.DelimitedText, JSON: tabular.JSONText}[f]
	switch f { // a guess would change the rows of a file outside the sample without a warning
	case CSV:
		s.text.Dialect, s.text.FullRows = tabular.CSV, true
	case JSON:
		s.text.JSONPath = "$"
	}
	byName := make(map[string]Option)
	var names []string
	for _, o := range given {
		name := strings.ToLower(o.Name)
		name = cmp.Or(aliases[name], name)
		if _, repeated := byName[name]; repeated {
			return nil, fmt.Errorf("%w: %s is given twice", ErrOption, o.Name)
		} else if options[name].formats&f == 0 {
			return nil, fmt.Errorf("%w: %s does not support %s", ErrOption, f, o.Name)
		}
		byName[name], names = o, append(names, name)
	}
	if slices.Contains(names, "columns") && (slices.Contains(names, "names") || slices.Contains(names, "types")) {
		return nil, fmt.Errorf("%w: columns cannot be combined with names or types", ErrOption)
	}
	slices.Sort(names)
	for _, name := range slices.Backward(names) { // quote before escape
		if want := options[name].set(s, byName[name]); want != "" {
			return nil, fmt.Errorf("%w: %s supports only %s", ErrOption, byName[name].Name, want)
		}
	}
	s.serial = s.serial || s.text.SkipBadRows // only a valid text proves where its records begin
	return s, nil
}

func unless(valid bool, want string) string {
	if valid {
		return ""
	}
	return want
}

func parseBool(text string) (on, ok bool) {
	on, ok = map[string]bool{"true": true, "1": true, "yes": true, "false": false, "0": false, "no": false}[strings.ToLower(text)]
	return on, ok
}

func scalar(set func(s *settings, value string) string) func(*settings, Option) string {
	return func(s *settings, o Option) string {
		if len(o.Values) != 1 || o.Keys != nil {
			return "a single value"
		}
		return set(s, o.Values[0])
	}
}

func flag(set func(s *settings, on bool)) func(*settings, Option) string {
	return scalar(func(s *settings, value string) string {
		on, ok := parseBool(value)
		set(s, on)
		return unless(ok, "true or false")
	})
}

func list(set func(s *settings, values []string)) func(*settings, Option) string {
	return func(s *settings, o Option) string {
		set(s, o.Values)
		return unless(len(o.Values) > 0 && o.Keys == nil, "a list of strings")
	}
}

// oneOf accepts the values that ask for what the reader does anyway.
func oneOf(values ...string) func(*settings, Option) string {
	return scalar(func(_ *settings, value string) string {
		return unless(slices.Contains(values, strings.ToLower(value)), strings.Join(strings.Fields(strings.Join(values, " ")), ", "))
	})
}

// shared sets an option of `scree import`.
func shared(name, want string) func(*settings, Option) string {
	return scalar(func(s *settings, value string) string { return unless(s.text.Set(name, value) == nil, want) })
}

func setTypes(types *map[string]string, o Option) string {
	if len(o.Keys) == 0 || len(o.Keys) != len(o.Values) {
		return "names with types, such as {'zip': 'TEXT'}"
	}
	*types = make(map[string]string)
	for i, key := range o.Keys {
		sqlType, ok := normalizeType(o.Values[i])
		if key = strings.ToLower(key); !ok {
			return "types of numbers, times, strings and JSON, and not " + o.Values[i]
		} else if (*types)[key] != "" {
			return "one type for " + key
		}
		(*types)[key] = sqlType
	}
	return ""
}

// dateFormat matches the formats of strptime that the importer reads, given the order of their fields.
var dateFormat = regexp.MustCompile(
	`^%-?([dmbByY])[-/., ]+%-?([dmbB])[-/., ]+%-?([dyY])([ T]%-?[HI]:%M(:%S(\.%[fgn])?)? ?(%p)? ?(%z|Z)?)?$`)

func setDateOrder(s *settings, format string) string {
	if strings.EqualFold(format, "iso") || strings.EqualFold(format, "auto") {
		return ""
	}
	var order tabular.Order
	if m := dateFormat.FindStringSubmatch(format); m != nil {
		order = tabular.Order(strings.ReplaceAll(strings.ToLower(m[1]+m[2]+m[3]), "b", "m"))
	}
	if strings.Contains(format, "%y") && s.text.FirstYear == 0 {
		s.text.FirstYear = 1969 // as in strptime
	}
	switch earlier := s.text.Order; {
	case s.text.Set("date-order", string(order)) != nil:
		return "a day, a month and a year with separators, and an optional time, such as '%d/%m/%Y %H:%M'"
	case earlier != "" && earlier != order:
		return "the same order of day, month and year for dates and timestamps"
	}
	return ""
}

// spelledOptions has the names of the options that package tabular mentions, where they differ by more than a hyphen.
var spelledOptions = map[string]string{
	"separator": "delim", "skip-rows": "skip", "decimal": "decimal_separator", "span": "max_line_size", "sample": "sample_size",
	"null": "nullstr", "type": "types",
}

// spell implements tabular.Options.Spell.
func spell(name, value string) string {
	name = cmp.Or(spelledOptions[name], strings.ReplaceAll(name, "-", "_"))
	switch at := strings.LastIndexByte(value, '='); {
	case name == "keep_rows", name == "header" && value == "yes":
		return name + "=true"
	case name == "header" && value == "no":
		return name + "=false"
	case value == "":
		return "the option " + name
	case name == "sample_size":
		return name + "=" + value
	case name == "types" && at >= 0:
		return "types={" + syntax.Quote(value[:at], 0) + ": " + syntax.Quote(value[at+1:], 0) + "}"
	}
	return name + "=" + syntax.Quote(value, 0)
}
