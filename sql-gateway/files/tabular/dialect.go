package tabular

import (
	"bytes"
	"cmp"
	"context"
	"regexp"
)

// dialect holds the rules that split a text into records and cells.
type dialect struct {
	separator string
	gap       int    // if it is not 0, each run of at least so many spaces is one separator
	comment   string // begins the lines that are not split
	// crEnds is true if a carriage return alone ends a line, as in classic Mac OS files. crIsText is true if it is part of a cell
	// even before a line feed.
	crEnds, crIsText bool
	noQuotes         bool
	otherQuote       byte // replaces the double quote
	spanMax          int  // see InPlace
	// escapes is true if a backslash escapes the next character. The backslash of an unknown escape is kept unless allEscapes is true.
	escapes, allEscapes bool
	// controlEscapes adds PostgreSQL's \f and \v, and byteEscapes its octal and hexadecimal escapes.
	controlEscapes, byteEscapes bool
	// escapedQuotes is true if a backslash escapes only a quote or a backslash, and only within quotes, as Spark and R write them.
	escapedQuotes bool
	// null is the cell that stands for NULL. If it is set and there are escapes, an empty cell is an empty string.
	null string
	// keepSpaces is true if spaces around a cell without quotes are part of a text. keepControls is true if other white
	// space is, such as a tab; writers quote cells with spaces at their ends, but not those.
	keepSpaces, keepControls bool
}

// withoutQuotes returns the Dialect that is most like d and has no quotes.
func (d dialect) withoutQuotes() Dialect {
	switch {
	case d.controlEscapes:
		return Copy
	case d.null == `\N`:
		return Outfile
	case d.escapes:
		return Batch
	}
	return TSV
}

func (d *dialect) quote() byte { return cmp.Or(d.otherQuote, '"') }

// isDump reports whether a database has written the file.
func (d dialect) isDump() bool { return d.escapes || d.null != "" }

// impliesPoint reports whether the writers of such files use the decimal point.
func (d dialect) impliesPoint() bool {
	return d.separator == "," || d.separator == "" || d.gap > 0 || d.null == "NULL"
}

var dialects = map[Dialect]dialect{
	CSV:     {},
	TSV:     {separator: "\t", noQuotes: true},
	Escaped: {escapes: true, allEscapes: true, null: `\N`},
	Batch:   {separator: "\t", noQuotes: true, escapes: true, null: "NULL"},
	Outfile: {separator: "\t", noQuotes: true, escapes: true, allEscapes: true, null: `\N`},
	Copy:    {separator: "\t", noQuotes: true, escapes: true, allEscapes: true, null: `\N`, controlEscapes: true, byteEscapes: true},
}

// separatorLine matches a first line such as "sep=;", which Excel writes and reads.
var separatorLine = regexp.MustCompile(`^(?i)sep=([\t!-~]) *$`)

// detectDialect infers from a sample what the options leave open.
func (l *layout) detectDialect(ctx context.Context, sample []byte) error {
	o, d, first := l.options, &l.dialect, firstLine(sample)
	*d = dialects[o.Dialect]
	dump, ending := d.noQuotes && d.escapes, sample[len(first):]
	d.comment, d.crEnds, d.crIsText = o.Comment, !dump && endsLinesWithCR(sample), dump && !bytes.HasPrefix(ending, []byte("\r\n"))
	d.otherQuote, d.spanMax, d.noQuotes, d.escapedQuotes = o.Quote, o.SpanMax, d.noQuotes || o.NoQuotes, o.EscapedQuotes
	if declared := separatorLine.FindSubmatch(first); declared != nil {
		d.separator = string(declared[1])
	}
	if d.separator = cmp.Or(o.Separator, d.separator); d.separator == "" || o.Spaces {
		l.detectSeparator(sample)
	}
	tabs := d.separator == "\t"
	d.keepSpaces = dump || tabs && !bytes.Contains(first, []byte(" \t")) && !bytes.Contains(first, []byte("\t ")) &&
		!bytes.HasSuffix(first, []byte(" "))
	l.plain = l.charset == charset{} && (tabs || d.separator == ",") && bytes.HasPrefix(ending, []byte("\n"))
	if d.keepControls = l.plain; o.Dialect != "" || d.gap > 0 {
		return nil
	}
	return l.detectEscapes(ctx)
}

func firstLine(text []byte) []byte {
	if end := bytes.IndexAny(text, "\r\n"); end >= 0 {
		return text[:end]
	}
	return text
}

// endsLinesWithCR reports whether the first line ending outside quotes, or most of them, is a carriage return alone.
func endsLinesWithCR(sample []byte) bool {
	returns, feeds, inside := 0, 0, false
	for i, c := range sample {
		switch {
		case c == '"':
			inside = !inside
		case inside:
		case c == '\n':
			feeds++
		case c == '\r' && !bytes.HasPrefix(bytes.TrimLeft(sample[i:min(i+4, len(sample))], "\r"), []byte("\n")):
			if returns++; feeds == 0 {
				return true
			}
		}
	}
	return returns > feeds && !bytes.Contains(sample, []byte("\t"))
}
