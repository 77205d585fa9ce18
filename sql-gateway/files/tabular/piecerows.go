package tabular

import (
	"errors"
	"fmt"
	"io"
	"slices"

	vector "github.com/scree-db/scree/codec/column"
)

// Rows reads the pieces of texts, a batch of rows at a time. It splits all records, but converts only the cells that are asked for.
// It never blocks, and is not safe for concurrent use.
type Rows struct {
	// BadRows counts the rows of the piece that are left out because of Options.SkipBadRows.
	BadRows int64
	// Guess is true if the sources are those of a sample that lacks some rows.
	Guess bool

	required []requirement
	skips    bool
	sources  []string
	wanted   []int
	bySource map[string]int // the first index of each name in sources

	text    *Text
	layout  layout
	piece   Piece
	records *recordReader // nil for JSON
	objects jsonFile
	object  record
	offset  int // in the piece, of the next JSON row

	matched int   // the number of names that at and strays are for
	all     []int // for each source, the index of its cell, or -1
	at      []int // for each wanted column, the index of its cell, or -1
	strays  []int // the cells that must be empty, because no column takes them

	cells [][]cell // of the batch, for each wanted column
	lines []int
	err   error // follows the batch
}

// NewRows returns a reader for a table whose columns have the given names in the files. wanted has the indexes of those to read.
func NewRows(sources []string, wanted []int) *Rows {
	r := &Rows{sources: sources, wanted: wanted, bySource: make(map[string]int)}
	for i, source := range slices.Backward(sources) {
		r.bySource[source] = i
	}
	r.at, r.cells = make([]int, len(wanted)), make([][]cell, len(wanted))
	return r
}

// requirement is a column that a row's cell must fit. at is the index of that cell, or -1.
type requirement struct {
	source, at int
	decoder    *Decoder
	scratch    *vector.Builder
}

// Require makes it a bad row if a decoder refuses the cell of a column. It is called before Open.
func (r *Rows) Require(source int, d *Decoder) {
	r.required = append(r.required, requirement{source: source, decoder: d, scratch: vector.NewBuilder(d.field, 1)})
}

// Open begins a piece of a text.
func (r *Rows) Open(t *Text, p Piece) {
	if r.text != t {
		r.text, r.layout = t, *t.layout
		if r.skips = r.layout.options.SkipBadRows; r.skips { // the rules decide which cells are bad, and not the survey's styles
			r.layout.options = new(*r.layout.options)
			r.layout.options.SkipBadRows = false
		}
		if r.layout.json {
			r.layout.names, r.objects = slices.Clone(r.layout.names), *t.layout.objects
			r.objects.layout, r.objects.index = &r.layout, make(map[string][]int)
		}
		r.match()
	}
	if r.piece, r.records, r.offset, r.err, r.BadRows = p, nil, 0, nil, 0; !r.layout.json {
		r.records = r.layout.dialect.inMemory(p.Text, p.line)
	}
}

func (r *Rows) match() {
	l := &r.layout
	r.all = MatchColumns(r.sources, l.names)
	r.locate()
	taken := make([]bool, len(l.names))
	for _, i := range r.all {
		if i >= 0 {
			taken[i] = true
		}
	}
	r.matched, r.strays = len(l.names), r.strays[:0]
	for i, name := range l.names {
		if !taken[i] && (l.keyed && l.options.Names == nil || !l.keyed && name == "") {
			r.strays = append(r.strays, i)
		}
	}
}

// matchKeys is match after a JSON object has added keys. Those that are spelled like a free source need no search.
func (r *Rows) matchKeys() {
	for _, name := range r.layout.names[r.matched:] {
		source, known := r.bySource[name]
		if !known || r.all[source] >= 0 {
			r.match()
			return
		}
		r.all[source] = r.matched
		r.matched++
	}
	r.locate()
}

func (r *Rows) locate() {
	for k, source := range r.wanted {
		r.at[k] = r.all[source]
	}
	for k := range r.required {
		r.required[k].at = r.all[r.required[k].source]
	}
}

// Next reads at most n rows and returns their number, or io.EOF.
func (r *Rows) Next(n int) (int, error) {
	r.lines = r.lines[:0]
	for k := range r.cells {
		r.cells[k] = r.cells[k][:0]
	}
	for len(r.lines) < n && r.err == nil {
		var row *record
		if row, r.err = r.nextRow(); r.err != nil || row == nil {
			continue
		}
		r.lines = append(r.lines, row.line)
		for k, i := range r.at {
			var c cell
			if uint(i) < uint(len(row.cells)) {
				c = row.cells[i]
			}
			r.cells[k] = append(r.cells[k], c)
		}
	}
	if len(r.lines) > 0 {
		return len(r.lines), nil
	}
	return 0, r.err
}

// nextRow returns nil for a record that is no row.
func (r *Rows) nextRow() (row *record, err error) {
	l := &r.layout
	if r.records == nil {
		row, err = r.nextObject()
	} else if row, err = r.records.next(); err == nil {
		l.checkRecord(r.records, row)
	}
	if err != nil {
		if errors.Is(err, io.EOF) {
			return nil, io.EOF
		}
		return nil, l.file.wrap(err)
	}
	row.number = l.skip + 1
	if _, err = l.classify(row); err == nil && (row.omitted != "" || !l.isRow(row)) {
		return nil, nil
	} else if err == nil {
		err = r.check(row)
	}
	if err != nil && r.skips && !errors.As(err, new(*GuessError)) && !errors.As(err, new(encodingDoubt)) {
		r.BadRows++
		return nil, nil
	}
	return row, err
}

// check returns an error if a row has cells that the table has no place for.
func (r *Rows) check(row *record) error {
	l := &r.layout
	if err := l.checkWidth(row); err != nil {
		return l.badRecord(err)
	}
	for _, i := range r.strays {
		if i < len(row.cells) && row.cells[i].form != absent && (l.keyed || row.at(i) != "") {
			return r.strayError(row, i)
		}
	}
	for i := len(l.names); i < len(row.cells); i++ {
		if row.at(i) != "" && !r.widen(i) {
			return r.strayError(row, i)
		}
	}
	for _, c := range r.required {
		if c.scratch.Reset(); uint(c.at) < uint(len(row.cells)) {
			if err := c.decoder.append(c.scratch, l, c.at, row.cells[c.at]); err != nil {
				return err
			}
		}
	}
	return nil
}

// widen adds names up to cell i, and reports whether the table has a column for it.
func (r *Rows) widen(i int) bool {
	l := &r.layout
	l.names = slices.Concat(l.names, make([]string, i+1-len(l.names)))
	r.match()
	return !slices.Contains(r.strays, i)
}

func (r *Rows) strayError(row *record, i int) error {
	l, what := &r.layout, fmt.Sprintf("cell %d", i+1)
	if l.keyed {
		what = fmt.Sprintf("the key %q", shorten(l.names[i]))
	}
	err := fmt.Errorf("%s: %s: %s has no value in the sample, so no column takes it; %s samples all rows, %s names the columns",
		l.file.Name, l.position(row), what, l.options.spell("sample", "-1"), l.options.spell("columns", ""))
	if r.Guess {
		return &GuessError{error: err}
	}
	return err
}

func (r *Rows) nextObject() (*record, error) {
	if len(r.piece.rows) == 0 {
		return nil, io.EOF
	}
	next, row := r.piece.rows[0], &r.object
	*row = record{cells: row.cells[:0], line: next.line, raw: r.piece.Text[r.offset:next.end]}
	r.piece.rows, r.offset = r.piece.rows[1:], next.end
	if row.fault = r.layout.checkText(row, row.raw); row.fault != nil {
		return row, nil
	}
	if err := r.objects.fill(row); err != nil && len(row.cells) == columnsMax { // a limit, not a fault of the row
		return nil, fmt.Errorf("line %d: %w", row.line, err)
	} else if err != nil {
		row.fault = fmt.Errorf("line %d: %w", row.line, err)
	}
	if len(r.layout.names) > r.matched {
		r.matchKeys()
	}
	return row, nil
}

// Append appends wanted column k of the batch. If sel is not nil, only the rows that it lists get their values.
func (r *Rows) Append(b *vector.Builder, k int, d *Decoder, sel []int32) error {
	for row, c := range r.cells[k] {
		if sel != nil {
			if len(sel) == 0 || int(sel[0]) != row {
				b.AppendZero()
				continue
			}
			sel = sel[1:]
		}
		if c.form != absent && d.quick(b, c) {
			continue
		}
		if err := d.append(b, &r.layout, r.at[k], c); err != nil {
			return fmt.Errorf("%s: line %d: %w", r.layout.file.Name, r.lines[row], err)
		}
	}
	return nil
}
