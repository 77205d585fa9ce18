package tabular

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// dialect holds the rules that split a text into records and cells.
type dialect struct {
	separator byte
	// crEnds is true if a carriage return alone ends a line, as in classic Mac OS files. crIsText is true if it is part of a cell
	// even before a line feed.
	crEnds, crIsText bool
	noQuotes         bool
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

// separators are the candidate cell separators, most likely first.
var separators = []byte{',', ';', '\t', '|'}

// detectDialect infers the dialect from a sample, and reads the whole file for evidence of backslash escapes.
func (l *layout) detectDialect(ctx context.Context, sample []byte) error {
	o, d := l.options, &l.dialect
	dump := o.Dialect == Batch || o.Dialect == Outfile || o.Dialect == Copy
	d.crEnds = !dump && endsLinesWithCR(sample)
	first := firstLine(sample)
	d.separator = cmp.Or(o.Separator, declaredSeparator(first))
	if d.separator == 0 && (dump || o.Dialect == TSV) {
		d.separator = '\t'
	} else if d.separator == 0 {
		d.separator = d.detectSeparator(sample, l.file.Name)
		l.reportOtherSeparators(sample)
	}
	tabs := d.separator == '\t'
	d.keepSpaces = dump || tabs && !bytes.Contains(first, []byte(" \t")) && !bytes.Contains(first, []byte("\t ")) &&
		!bytes.HasSuffix(first, []byte(" "))
	l.plain = l.charset == charset{} && (tabs || d.separator == ',') && bytes.HasPrefix(sample[len(first):], []byte("\n"))
	d.keepControls = l.plain
	switch o.Dialect {
	case CSV:
		return nil
	case TSV:
		d.noQuotes = true
		return nil
	case Escaped:
		d.escapes, d.allEscapes, d.null = true, true, `\N`
		return nil
	case Outfile, Copy:
		d.escapes, d.allEscapes, d.noQuotes, d.null = true, true, true, `\N`
		d.controlEscapes, d.byteEscapes = o.Dialect == Copy, o.Dialect == Copy
		d.crIsText = !bytes.HasPrefix(sample[len(first):], []byte("\r\n"))
		return nil
	case Batch:
		d.escapes, d.noQuotes, d.crIsText, d.null = true, true, !bytes.HasPrefix(sample[len(first):], []byte("\r\n")), "NULL"
		return nil
	}
	e := evidence{separator: d.separator}
	if err := e.read(ctx, l); err != nil {
		return err
	}
	e.apply(d, o.Target != nil, l.plain)
	l.reportBackslashes(&e)
	return l.checkQuotes(ctx, &e)
}

// reportBackslashes reports the backslashes that another dialect with \N would read differently.
func (l *layout) reportBackslashes(e *evidence) {
	o, d := l.options, l.dialect
	remedy := o.spell("dialect", string(Escaped))
	if d.separator == '\t' {
		remedy = o.spell("dialect", string(Outfile)) + " (MySQL) or " + o.spell("dialect", string(Copy)) + " (PostgreSQL)"
	}
	if e.nullEscape && !d.escapes && e.sequences.n > 0 {
		l.report(`backslashes other than that of \N are kept, such as %s; %s reads them as escapes`, e.sequences.example(), remedy)
	}
	if d.escapes && d.separator == '\t' && e.octal.n > 0 {
		l.report("%s is read as a zero byte and digits; %s reads it as an octal escape",
			e.octal.example(), o.spell("dialect", string(Copy)))
	}
}

// reportOtherSeparators names the separators that divide the sample as evenly as the detected one.
func (l *layout) reportOtherSeparators(sample []byte) {
	other := l.dialect
	most, _ := other.commonWidth(sample)
	for _, other.separator = range separators {
		if records, width := other.commonWidth(sample); other.separator != l.dialect.separator && records > 0 && records >= most {
			value := strings.ReplaceAll(string(other.separator), "\t", `\t`)
			l.report("%s would divide the lines too, into %d cells; %s does that",
				separatorName(other.separator), width, l.options.spell("separator", value))
		}
	}
}

// checkQuotes reports how the quotes of a tab-separated file are read, because some writers quote cells and others do not. It
// returns an AmbiguousError if both readings are valid and have different rows.
func (l *layout) checkQuotes(ctx context.Context, e *evidence) error {
	o, first := l.options, &e.opening
	switch {
	case first.n == 0, e.quotedFirst && !e.bareFirst && !e.inner && !e.nullEscape:
		return nil
	case !l.dialect.noQuotes:
		l.report("quotes at the start of cells, such as %s, are read as enclosing them; %s keeps the quotes",
			first.example(), o.spell("dialect", string(l.dialect.withoutQuotes())))
		return nil
	}
	quoting, enclosing := *l, CSV
	if l.dialect.null == `\N` {
		enclosing = Escaped
	}
	quoting.dialect.noQuotes, quoting.options = false, new(*o)
	quoting.options.Dialect = CSV
	spanning, records := 0, 0
	err := quoting.scanDelimited(ctx, nil, func(r *record) error {
		if len(r.cells) != e.tabs+1 && !r.isEmpty() {
			return errQuote
		}
		hasBreak := func(c cell) bool { return bytes.Contains(c.text, []byte("\n")) }
		if records++; spanning == 0 && slices.ContainsFunc(r.cells, hasBreak) {
			spanning = r.line
		}
		return nil
	})
	switch {
	case err != nil && !errors.Is(err, errQuote):
		return err
	case err == nil && records < e.lines:
		literal := l.dialect.withoutQuotes()
		return o.ambiguous(fmt.Sprintf("%s: the quote in line %d can enclose a cell of several lines, or be part of a value",
			l.file.Name, spanning), fmt.Sprintf("What does the quote in line %d do?", spanning), "dialect",
			Reading{"it encloses a cell of several lines", string(enclosing)}, Reading{"it is part of a value", string(literal)})
	}
	l.report("quotes are read as part of the values, such as %s; %s reads them as enclosing cells",
		first.example(), o.spell("dialect", string(enclosing)))
	return nil
}

func firstLine(text []byte) []byte {
	if end := bytes.IndexAny(text, "\r\n"); end >= 0 {
		return text[:end]
	}
	return text
}

// declaredSeparator returns the separator of a first line such as "sep=;", which Excel writes and reads, or 0.
func declaredSeparator(line []byte) byte {
	if sep, ok := strings.CutPrefix(strings.ToLower(strings.TrimRight(string(line), " ")), "sep="); ok && len(sep) == 1 {
		return sep[0]
	}
	return 0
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

// detectSeparator chooses the separator that gives the most records of one width.
func (d dialect) detectSeparator(sample []byte, name string) byte {
	best, most, widest := byte(','), 0, 0
	if name = strings.ToLower(name); strings.HasSuffix(name, ".tsv") || strings.Contains(name, ".tsv.") {
		if best = '\t'; !bytes.ContainsAny(firstLine(sample), ",;|") {
			return best
		}
	}
	for _, d.separator = range separators {
		records, width := d.commonWidth(sample)
		if records > most || records == most && records > 0 &&
			(width > widest || d.separator == '\t' || best == ',' && onlyDecimalCommas(sample)) {
			best, most, widest = d.separator, records, width
		}
	}
	return best
}

// commonWidth returns the width above 1 that most records have, and their number. It returns zeros if the separator seems to be an
// ordinary character of a single column: the first record lacks it, and so do many others.
func (d dialect) commonWidth(sample []byte) (records, width int) {
	widths, all, first := make(map[int]int), 0, 0
	d.escapes = bytes.Contains(sample, []byte(`\"`))
	for r := newRecordReader(bytes.NewReader(sample), d); all < 10*sampledMax; {
		record, err := r.next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil || len(record.cells) == 1 && record.isEmpty() { // the full read reports malformed records
			continue
		}
		n := len(record.cells)
		if all, first = all+1, cmp.Or(first, n); n > 1 {
			if widths[n]++; widths[n] > records || widths[n] == records && n > width {
				records, width = widths[n], n
			}
		}
	}
	if first == 1 && d.separator != ',' && (records < 2 || records*2 < all) {
		return 0, 0
	}
	return records, width
}

// onlyDecimalCommas reports whether every comma is between digits or before a space.
func onlyDecimalCommas(text []byte) bool {
	for i, c := range text {
		if c == ',' && (i == 0 || i+1 == len(text) || text[i+1] != ' ' && !(isDigit(rune(text[i-1])) && isDigit(rune(text[i+1])))) {
			return false
		}
	}
	return true
}

// evidence summarizes the backslashes and quotes of a whole file.
type evidence struct {
	separator byte
	// nullEscape and nullWord are true if a cell is \N or NULL.
	nullEscape, nullWord bool
	// escape is true if there is an escape that SQL shells write, and otherEscape if there is one that only other programs write.
	escape, otherEscape bool
	// escapedQuote is true if a \" does not end a cell. doubledQuote is true if a line doubles its quotes instead.
	escapedQuote, doubledQuote bool
	// backslash is true if a backslash is not part of an escape.
	backslash bool
	// controlEscape is true if there is a \f or \v, which only PostgreSQL writes.
	controlEscape bool
	// sequences counts the backslashes other than those of NULL, and octal those such as \012.
	sequences, octal tally

	// The remaining fields are for tab-separated files.
	lines, tabs int  // the number of lines, and of tabs in the first
	ragged      bool // lines differ in their number of tabs
	// quotedFirst is true if the first line has a quoted cell, and bareFirst if it has one without quotes.
	quotedFirst, bareFirst bool
	// quoted is true if a cell is well-formed within quotes, and stray if one begins with a quote and is not.
	quoted, stray bool
	// inner is true if a cell has a quote but does not begin with one, which a writer that quotes would not produce.
	inner bool
	// opening counts the cells that begin with a quote.
	opening tally
}

func (e *evidence) read(ctx context.Context, l *layout) (err error) {
	text, err := l.charset.text(ctx, l.file, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, text.Close()) }()
	for r := newRecordReader(text, l.dialect); ; {
		line, err := r.readLine()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("%s: %w", l.file.Name, err)
		}
		line = line[:r.contentEnd(line)]
		e.doubledQuote = e.doubledQuote || bytes.Contains(line, []byte(`""`)) && e.doublesQuotes(line)
		if e.addBackslashes(line, &position{unit: "line", line: r.line}); e.separator == '\t' {
			e.addCells(line)
		}
	}
}

func (e *evidence) addBackslashes(line []byte, where *position) {
	ends := func(at int) bool { return at >= len(line) || line[at] == e.separator }
	for i := 0; i < len(line); i += 2 {
		at := bytes.IndexByte(line[i:], '\\')
		if at < 0 {
			return
		}
		i += at
		if ends(i+1) || line[i+1] != 'N' || i > 0 && !ends(i-1) || !ends(i+2) {
			e.sequences.add(line[i:min(i+2, len(line))], where)
		}
		if i+3 < len(line) && line[i+1] == '0' && len(bytes.Trim(line[i+2:i+4], "01234567")) == 0 {
			e.octal.add(line[i:i+4], where)
		}
		drive := i >= 2 && line[i-1] == ':' && isWordByte(line[i-2]) && (i == 2 || !isWordByte(line[i-3]))
		switch {
		case drive && (ends(i+1) || line[i+1] != '\\'), (i == 0 || ends(i-1)) && isNetworkPath(line[i:]):
			e.backslash = true // C:\new
		case ends(i + 1), strings.IndexByte("rbZ'", line[i+1]) >= 0:
			e.otherEscape = true
		case line[i+1] == 'N' && (i == 0 || ends(i-1)) && ends(i+2):
			e.nullEscape = true
		case line[i+1] == '"':
			e.otherEscape, e.escapedQuote = true, e.escapedQuote || !ends(i+2) && line[i+2] != '"'
		case strings.IndexByte(`0nt\`, line[i+1]) >= 0:
			e.escape = true
		case line[i+1] == 'f' || line[i+1] == 'v':
			e.controlEscape = true
		default:
			e.backslash = true
		}
	}
}

// isNetworkPath reports whether text begins with two backslashes, a host name and a single backslash.
func isNetworkPath(text []byte) bool {
	rest, ok := bytes.CutPrefix(text, []byte(`\\`))
	host, share, _ := bytes.Cut(rest, []byte(`\`))
	return ok && len(host) > 1 && !bytes.ContainsAny(host, "\t ,;") && len(share) > 1 && isWordByte(share[0]) && isWordByte(share[1])
}

// doublesQuotes reports whether a line has two quotes in a row that are neither an empty cell nor begin with an escaped one.
func (e *evidence) doublesQuotes(line []byte) bool {
	for i := 1; i+1 < len(line); i++ {
		if line[i] == '"' && line[i+1] == '"' && line[i-1] != '\\' && line[i-1] != e.separator {
			return true
		}
	}
	return false
}

func (e *evidence) addCells(line []byte) {
	tabs := -1
	for cell := range bytes.SplitSeq(line, []byte("\t")) {
		tabs++
		e.nullWord = e.nullWord || e.lines > 0 && string(cell) == "NULL"
		cell = bytes.TrimLeft(cell, " ")
		e.bareFirst = e.bareFirst || e.lines == 0 && len(cell) > 0 && cell[0] != '"'
		if bytes.IndexByte(cell, '"') > 0 {
			e.inner = true
		} else if len(cell) > 0 && cell[0] == '"' {
			e.opening.add(cell, &position{unit: "line", line: e.lines + 1})
			inside, closed := bytes.CutSuffix(bytes.TrimRight(cell[1:], " "), []byte(`"`))
			closed = closed && bytes.Count(inside, []byte(`"`)) == 2*bytes.Count(inside, []byte(`""`))
			e.quoted, e.stray, e.quotedFirst = e.quoted || closed, e.stray || !closed, e.quotedFirst || closed && e.lines == 0
		}
	}
	if e.lines++; e.lines == 1 {
		e.tabs = tabs
	}
	e.ragged = e.ragged || tabs != e.tabs && len(line) > 0
}

// apply sets the rules for backslashes, quotes and NULL. If expected is true, escapes apply unless there is evidence against them.
func (e *evidence) apply(d *dialect, expected, plain bool) {
	tabs := e.separator == '\t'
	literalQuote := e.inner && !e.doubledQuote && !e.escapedQuote
	unquoted := tabs && !e.ragged && (!e.quotedFirst || literalQuote && (e.bareFirst || e.nullEscape))
	e.backslash = e.backslash || e.controlEscape && !(tabs && e.nullEscape)
	batch := unquoted && !e.backslash && !e.otherEscape && !e.nullEscape && (e.nullWord || e.escape)
	expected = expected && (e.escape || e.otherEscape)
	d.escapes = batch || !e.backslash && (e.escapedQuote && !unquoted || (e.nullEscape || expected) && (!e.doubledQuote || tabs))
	d.escapedQuotes = e.escapedQuote && !unquoted && !d.escapes
	d.noQuotes = batch || unquoted && e.stray && (!e.quoted || e.nullEscape) && e.tabs > 0 ||
		unquoted && literalQuote && e.tabs > 0
	switch {
	case e.nullEscape:
		d.null, d.controlEscapes = `\N`, d.escapes && e.controlEscape
		d.crIsText = plain && tabs && d.escapes && (d.noQuotes || e.opening.n == 0) // MySQL does not escape a carriage return
	case batch:
		d.null, d.crIsText = "NULL", plain
	}
}

// readSample reads up to 256 KiB of a text and drops a truncated last line.
func readSample(r io.Reader) ([]byte, error) {
	sample := make([]byte, 1<<18)
	n, err := io.ReadFull(r, sample)
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return sample[:n], nil
	case err != nil:
		return nil, err
	}
	if end := bytes.LastIndexAny(sample, "\r\n"); end >= 0 {
		n = end + 1
	}
	return sample[:n], nil
}
