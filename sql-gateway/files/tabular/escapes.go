package tabular

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
)

// Traits of the backslashes and quotes of a file.
const (
	nullEscape    traits = 1 << iota // a cell is \N
	sequence                         // any other backslash
	shellEscape                      // an escape that SQL shells write
	otherEscape                      // one that only other programs write
	controlEscape                    // \f or \v, which only PostgreSQL writes
	octalEscape                      // \012
	escapedQuote                     // a \" that does not end a cell
	noEscape                         // a backslash that is not part of an escape
	doubledQuote

	// These are only for tab-separated files.
	nullWord     // a cell is NULL
	unevenTabs   // lines differ in their number of tabs
	quotedName   // the first line has a quoted cell
	bareName     // it has one without quotes
	openingQuote // a cell begins with a quote
	closedQuote  // and is well-formed
	strayQuote   // and is not
	innerQuote   // a cell has a quote but does not begin with one, which a writer that quotes would not produce
)

// evidence summarizes the backslashes and quotes of a whole file.
type evidence struct {
	histogram
	separator   string
	at          position
	lines, tabs int // the number of lines, and of tabs in the first
}

// detectEscapes reads the whole file to set the rules for backslashes, quotes and NULL, and reports them.
func (l *layout) detectEscapes(ctx context.Context) error {
	e := evidence{separator: l.dialect.separator}
	if e.separator != "\t" && l.withSample(ctx, findBackslash) == nil {
		return nil // the usual case; an error recurs below
	}
	err := l.withSample(ctx, func(text io.Reader) error {
		s := newRecordReader(text, l.dialect, l.file.Memory)
		defer s.held.Release()
		for ; ; s.record.raw = s.record.raw[:0] {
			line, err := s.readLine()
			if err != nil {
				return err
			}
			if e.at = (position{unit: "line", line: s.line}); s.comment == "" || !bytes.HasPrefix(line, []byte(s.comment)) {
				e.addLine(line[:s.contentEnd(line)])
			}
		}
	})
	if !errors.Is(err, io.EOF) {
		return l.file.wrap(err)
	}
	e.apply(&l.dialect, l.options.Target != nil, l.plain)
	l.reportEscapes(&e)
	return l.checkQuotes(ctx, &e)
}

// findBackslash returns errEnough if a text has a backslash.
func findBackslash(text io.Reader) error {
	for r := bufio.NewReaderSize(text, 1<<16); ; {
		if _, err := r.ReadSlice('\\'); errors.Is(err, io.EOF) {
			return nil
		} else if !errors.Is(err, bufio.ErrBufferFull) {
			return cmp.Or(err, errEnough)
		}
	}
}

func (e *evidence) addLine(line []byte) {
	for i := bytes.Index(line, []byte(`""`)); i >= 0 && i+1 < len(line); i++ { // neither an empty cell nor an escaped quote
		e.set(doubledQuote, i > 0 && line[i] == '"' && line[i+1] == '"' && line[i-1] != '\\' && !e.separates(line[i-1]))
	}
	for i := bytes.IndexByte(line, '\\'); i >= 0 && i < len(line); i++ {
		if line[i] == '\\' {
			e.add(e.backslashAt(line, i), line[i:min(i+2, len(line))], &e.at)
			i++
		}
	}
	if e.lines++; e.separator != "\t" {
		return
	}
	tabs, first := bytes.Count(line, []byte("\t")), e.lines == 1
	if first {
		e.tabs = tabs
	}
	e.set(unevenTabs, tabs != e.tabs && len(line) > 0)
	for cell := range bytes.SplitSeq(line, []byte("\t")) {
		e.set(nullWord, !first && string(cell) == "NULL")
		cell = bytes.Trim(cell, " ")
		quote := bytes.IndexByte(cell, '"')
		e.set(bareName, first && len(cell) > 0 && quote != 0)
		if e.set(innerQuote, quote > 0); quote == 0 {
			inside, closed := bytes.CutSuffix(cell[1:], []byte(`"`))
			closed = closed && bytes.Count(inside, []byte(`"`)) == 2*bytes.Count(inside, []byte(`""`))
			e.add(openingQuote, cell, &e.at)
			e.set(closedQuote, closed)
			e.set(strayQuote, !closed)
			e.set(quotedName, closed && first)
		}
	}
}

var networkPath = regexp.MustCompile(`^\\\\[^\\\t ,;]{2,}\\\pL\pL`)

// backslashAt returns the traits of the backslash line[i].
func (e *evidence) backslashAt(line []byte, i int) traits {
	ends := func(at int) bool { return at < 0 || at >= len(line) || e.separates(line[at]) }
	next := func(set string) bool { return !ends(i+1) && strings.IndexByte(set, line[i+1]) >= 0 }
	drive := i >= 2 && line[i-1] == ':' && isWordByte(line[i-2]) && (i == 2 || !isWordByte(line[i-3]))
	switch {
	case next("N") && ends(i-1) && ends(i+2):
		return nullEscape
	case drive && !next(`\`), ends(i-1) && networkPath.Match(line[i:]): // C:\new
	case next(`"`) && !ends(i+2) && line[i+2] != '"':
		return sequence | otherEscape | escapedQuote
	case ends(i + 1), next(`rbZ'"`):
		return sequence | otherEscape
	case next("0") && i+3 < len(line) && len(bytes.Trim(line[i+2:i+4], "01234567")) == 0:
		return sequence | shellEscape | octalEscape
	case next(`0nt\`):
		return sequence | shellEscape
	case next("fv"):
		return sequence | controlEscape
	}
	return sequence | noEscape
}

// apply sets the rules for backslashes, quotes and NULL. If expected is true, escapes apply unless there is evidence against them.
func (e *evidence) apply(d *dialect, expected, plain bool) {
	tabs := e.separator == "\t"
	literalQuote := e.has(innerQuote) && !e.has(doubledQuote|escapedQuote)
	unquoted := tabs && !e.has(unevenTabs) && (!e.has(quotedName) || literalQuote && e.has(bareName|nullEscape))
	e.set(noEscape, e.has(controlEscape) && !(tabs && e.has(nullEscape)))
	batch := unquoted && !e.has(noEscape|otherEscape|nullEscape) && e.has(nullWord|shellEscape)
	expected = e.has(nullEscape) || expected && e.has(shellEscape|otherEscape)
	d.escapes = batch || !e.has(noEscape) && (e.has(escapedQuote) && !unquoted || expected && (!e.has(doubledQuote) || tabs))
	d.escapedQuotes = e.has(escapedQuote) && !unquoted && !d.escapes
	d.noQuotes = batch || unquoted && e.tabs > 0 && (literalQuote || e.has(strayQuote) && (!e.has(closedQuote) || e.has(nullEscape)))
	switch {
	case e.has(nullEscape):
		d.null, d.controlEscapes = `\N`, d.escapes && e.has(controlEscape)
		d.crIsText = plain && tabs && d.escapes && (d.noQuotes || !e.has(openingQuote)) // MySQL does not escape a carriage return
	case batch:
		d.null, d.crIsText = "NULL", plain
	}
}

// reportEscapes reports the cells that another dialect would read differently.
func (l *layout) reportEscapes(e *evidence) {
	d, use := l.dialect, func(other Dialect) string { return l.options.spell("dialect", string(other)) }
	escaped, literal, file := use(Escaped), "; "+use(CSV)+" reads such cells literally", tally{n: 1}
	if d.separator == "\t" {
		escaped = use(Outfile) + " (MySQL) or " + use(Copy) + " (PostgreSQL)"
	}
	for _, rule := range []loss{
		{d.escapes, file, `backslashes are read as escapes, such as \n for a line break` + literal},
		{d.escapedQuotes, file, `\" within quotes is read as a quote and \\ within quotes as one backslash` + literal},
		{d.null != "" && d.escapes, file, "an empty cell is read as an empty string and the cell " + d.null + " is read as NULL"},
		{d.null != "" && !d.escapes, file, `the cell \N is read as NULL` + literal},
		{d.null != "" && !d.escapes, e.with(sequence),
			`backslashes other than that of \N are kept, such as {example}; ` + escaped + " reads them as escapes"},
		{d.escapes && d.separator == "\t", e.with(octalEscape),
			"{example} is read as a zero byte before digits; " + use(Copy) + " reads it as an octal escape"},
	} {
		if rule.occurs() {
			l.report("%s", rule.format())
		}
	}
}

// checkQuotes reports how the quotes of a tab-separated file are read, because some writers quote cells and others do not. It
// returns an AmbiguousError if both readings are valid and have different rows.
func (l *layout) checkQuotes(ctx context.Context, e *evidence) error {
	o, first := l.options, e.with(openingQuote)
	switch {
	case first.n == 0, e.has(quotedName) && !e.has(bareName|innerQuote|nullEscape):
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
	spanning := 0
	err := quoting.scanDelimited(ctx, nil, func(r *record) error {
		if r.line > e.at.line {
			return errEnough
		} else if r.fault != nil || len(r.cells) != e.tabs+1 && !r.isEmpty() {
			return errQuote
		}
		if spanning == 0 && strings.ContainsAny(r.source(), "\n") {
			spanning = r.line
		}
		return nil
	})
	switch err = unlessEnough(err); {
	case err != nil && !errors.Is(err, errQuote):
		return err
	case err == nil && spanning > 0:
		literal := l.dialect.withoutQuotes()
		return o.ambiguous(fmt.Sprintf("%s: the quote in line %d can enclose a cell of several lines, or be part of a value",
			l.file.Name, spanning), fmt.Sprintf("What does the quote in line %d do?", spanning), "dialect",
			Reading{"it encloses a cell of several lines", string(enclosing)}, Reading{"it is part of a value", string(literal)})
	}
	l.report("quotes are read as part of the values, such as %s; %s reads them as enclosing cells",
		first.example(), o.spell("dialect", string(enclosing)))
	return nil
}

// separates reports whether c is one of the separator's characters.
func (e *evidence) separates(c byte) bool { return strings.IndexByte(e.separator, c) >= 0 }
