package tabular

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
)

// A JSON file has one object per row, whose keys are the column names. The objects are concatenated, as in JSON Lines, or are the
// elements of arrays, which may be inside an object. Rows may be arrays instead, if an option says whether the first is a header.

const (
	jsonSpace = " \t\r\n"
	jsonNull  = "null"
	jsonRoot  = "$"
)

var (
	leadingComments = regexp.MustCompile(`^(\s|(//|#|\x60{3}).*|(?s:/\*.*?\*/))*`)
	// jsonStart does not match a header such as "[id],[name]".
	jsonStart = regexp.MustCompile(`^([\[\s]*\{\s*(["}]|/[/*])|\[\s*(["[]|/[/*]))`)
	// jsonRowArray matches the start of an array that holds rows and is not itself one.
	jsonRowArray = regexp.MustCompile(`^\[\s*[][{/#]`)
	jsonLine     = regexp.MustCompile(`(?m)^[{[].*[]}]\r?\n[^\n]`)
)

// isJSON reports whether a sample, without its leading comments, begins like JSON.
func isJSON(sample []byte) bool {
	return jsonStart.Match(sample) || bytes.HasPrefix(sample, []byte("[")) && (json.Valid(firstLine(sample)) || json.Valid(sample))
}

// jsonFile reads the rows of a JSON file. It adds new keys to the layout's names.
type jsonFile struct {
	*layout
	path    string // of the array of rows within an object, or empty
	frame   bool   // the file is a data frame; see eachFrameRow
	wrapped bool   // the elements of a top-level array are rows
	byLine  bool   // no row spans lines, so a malformed line does not affect the next
	// index maps a key to its indexes in the names. It has several if an object repeats the key.
	index map[string][]int
	// listed has the results of foldName for InPlace.Names, or is nil. It is immutable.
	listed map[string]bool
	// shapeName is the name of the column of geometries if the rows are GeoJSON features, and otherwise empty.
	shapeName string
	crs       []byte // the member of a FeatureCollection
	// ownIDs is set if the column id has the ids of the features, and not their properties of that name. The first feature decides.
	ownIDs bool
	// linesBefore is the number of lines of the file before the text, if that is only a range of it.
	linesBefore int
}

func (l *layout) detectJSON(ctx context.Context, sample []byte) error {
	o := l.options
	j := &jsonFile{layout: l, wrapped: sample[0] == '{' || jsonRowArray.Match(sample), index: make(map[string][]int)}
	l.json, l.scan, l.keyed, l.objects = true, j.scanRows, true, j
	if o.Names != nil {
		j.listed = make(map[string]bool)
		for _, name := range o.Names {
			j.listed[foldName(name)] = true
		}
	}
	if o.JSONPath != jsonRoot {
		j.path = o.JSONPath
	}
	if name := strings.ToLower(l.file.Name); sample[0] == '{' && (o.JSONPath == "" || o.JSONPath == "features") &&
		!strings.Contains(name, ".jsonl") && !strings.Contains(name, ".ndjson") {
		if err := l.withText(ctx, nil, j.findRows); err != nil {
			return err
		}
	}
	j.byLine = o.SkipBadRows && j.path == "" && !j.frame && !jsonRowArray.Match(sample) && jsonLine.Match(sample)
	err := j.eachRow(ctx, nil, func(r *record) error {
		if r.omitted != "" {
			return nil
		}
		j.ownIDs = hasOnlyOwnID(r.raw)
		if l.keyed = r.raw[0] != '['; j.shapeName == "" && j.takesAsFeature(r.raw) {
			return cmp.Or(j.readFeatures(), errEnough)
		}
		return errEnough
	})
	if l.format = l.charset.String() + ", JSON objects"; j.shapeName != "" {
		l.format, l.keyed = l.charset.String()+", GeoJSON features", true
	}
	if unlessEnough(err) != nil || l.keyed {
		return unlessEnough(err)
	}
	if o.Header == AnyHeader && o.Target == nil {
		return o.ambiguous(l.file.Name+": the rows are not JSON objects but arrays, so the first may be a header or a row",
			"The rows are JSON arrays. What is the first?", "header", headerReadings...)
	}
	l.options, l.format, l.ragged = new(*o), l.charset.String()+", JSON arrays", true
	l.options.KeepRows = true
	return l.detectGrid(ctx)
}

// eachRow calls fn with a record that has the text of each row or comment, and no cells yet.
func (j *jsonFile) eachRow(ctx context.Context, read func(n int), fn func(*record) error) error {
	return j.withText(ctx, read, func(text io.Reader) error {
		var r record
		var stopped error
		in, rows := j.newJSONReader(text), 0
		defer in.held.Release()
		in.line += j.linesBefore
		emit := func(value []byte, line int, omitted string) {
			if r = (record{cells: r.cells[:0], line: line, raw: value, omitted: omitted}); in.err == nil {
				stopped = fn(&r)
				in.err = stopped
			}
		}
		in.onComment = func(text []byte) { emit(text, in.line, commentLine) }
		row := func() {
			line := in.line
			values := [][]byte{in.value(j.byLine || in.peek() == '/' || in.peek() == '#')}
			if j.byLine {
				values = splitJSONLine(values[0])
			}
			for _, value := range values {
				if emit(value, line, ""); in.err == nil {
					rows++
				}
			}
		}
		for in.peek() != jsonEnd {
			switch {
			case j.frame:
				eachFrameRow(in, func(value []byte) { emit(value, 1, "") })
			case j.path != "":
				in.eachElementAt(j.path, row)
			case j.byLine && rows > 0 && strings.ContainsRune("]}", rune(in.peek())):
				in.fail(errors.New("bad rows cannot be skipped if only some values have a line of their own"))
			case in.peek() == '[' && j.wrapped && !j.byLine:
				in.each(row)
			default:
				row()
			}
		}
		if in.err != nil && stopped == nil && j.linesBefore > 0 {
			return fmt.Errorf("%s: line %d: %w", j.file.Name, in.line, in.err)
		} else if in.err != nil && stopped == nil {
			return fmt.Errorf("%s: line %d, object %d: %w", j.file.Name, in.line, rows+1, in.err)
		}
		return stopped
	})
}

// scanRows implements layout.scan.
func (j *jsonFile) scanRows(ctx context.Context, read func(n int), fn func(*record) error) error {
	n := 0
	return j.eachRow(ctx, read, func(r *record) error {
		if r.omitted == "" {
			n++
			if r.fault = j.checkText(r, r.raw); r.fault != nil {
				return fn(r)
			}
			if err := j.fill(r); err != nil && len(r.cells) == columnsMax { // a limit of the table, not a fault of the row
				return fmt.Errorf("%s: line %d, object %d: %w", j.file.Name, r.line, n, err)
			} else if err != nil {
				r.fault = fmt.Errorf("line %d, object %d: %w", r.line, n, err)
			}
		}
		return fn(r)
	})
}

// fill sets the cells of a record from its text.
func (j *jsonFile) fill(r *record) error {
	switch {
	case r.raw[0] == '/' || r.raw[0] == '#':
		return fmt.Errorf("comments are not valid JSON; %s leaves out lines by their prefix", j.options.spell("comment", ""))
	case j.keyed && r.raw[0] != '{':
		return fmt.Errorf("%s is not a JSON object", shorten(string(r.raw)))
	case !j.keyed && r.raw[0] != '[':
		return fmt.Errorf("%s is not a JSON array", shorten(string(r.raw)))
	case !json.Valid(withoutNonFinite(r.raw)):
		return fmt.Errorf("invalid JSON: %w", json.Unmarshal(withoutNonFinite(r.raw), new(json.RawMessage)))
	case j.keyed:
		r.cells = append(r.cells, make([]cell, len(j.names))...)
	}
	row := r.raw
	if j.shapeName != "" {
		var err error
		if row, err = j.flattenFeature(r); err != nil {
			return err
		}
	}
	return eachMember(row, func(key, member []byte) error {
		if j.ignores(key) {
			return nil
		}
		c, err := j.cellOf(r, key, member)
		if j.keyed && c.form == absent {
			c.text = member
		}
		for _, i := range j.index[string(key)] {
			if r.cells[i].form == absent && r.cells[i].text == nil {
				r.cells[i] = c
				return err
			}
		}
		if len(r.cells) == columnsMax {
			return fmt.Errorf("more than %d columns", columnsMax)
		}
		if r.cells = append(r.cells, c); j.keyed {
			j.index[string(key)], j.names = append(j.index[string(key)], len(j.names)), append(j.names, string(key))
		}
		return err
	})
}

// ignores reports whether the options list the columns, and a key is none of them.
func (j *jsonFile) ignores(key []byte) bool {
	if !j.keyed || j.listed == nil || j.index[string(key)] != nil {
		return false
	}
	return !j.listed[foldName(string(key))]
}
