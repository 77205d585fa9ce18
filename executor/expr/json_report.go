package expr

import (
	"cmp"
	"slices"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/value"
)

// oneOrAll reads the word that JSON_CONTAINS_PATH and JSON_SEARCH take.
func (f *frame) oneOrAll(i int) (all bool, err error) {
	switch string(lowerText(nil, f.a[1].str(i))) {
	case "one":
		return false, nil
	case "all":
		return true, nil
	default:
		return false, value.Errorf(3154, "The oneOrAll argument to json_contains_path may take these values: 'one' or 'all'.")
	}
}

func jsonContainsPathRow(f *frame, i int) error {
	all, err := f.oneOrAll(i)
	if err != nil {
		return err
	}
	found, meter := all, workMeter{ctx: f.ctx}
	for k := 2; k < len(f.a) && found == all; k++ {
		path, err := value.ParseJSONPath(f.a[k].str(i))
		if err != nil {
			return err
		}
		if found, err = value.HasJSONPath(f.a[0].str(i), path); err != nil {
			return err
		}
		if !meter.spend(pathSteps(path, f.a[0].str(i))) {
			return meter.finish()
		}
	}
	f.out.setBool(i, found)
	return nil
}

// pathSteps estimates the work of matching a path. One with wildcards can visit the values of a small document many times.
func pathSteps(path *value.JSONPath, doc []byte) int {
	if path.HasWildcard() {
		return max(len(doc), meterInterval/16)
	}
	return 1
}

// arrayInsertRow puts values into arrays, moving what follows; paths must end with a cell.
func arrayInsertRow(f *frame, i int) error {
	for k := 1; k < len(f.a); k += 2 {
		if f.a[k].null(i) {
			continue
		}
		if path, err := parsedArg(f, k, i, parseSteps); err == nil && (len(path) == 0 || !path[len(path)-1].IsCell) {
			return value.Errorf(3165, "A path expression is not a path to a cell in an array.")
		}
	}
	return eachPath(f, i, func(t *jsonTree, path []value.JSONSelector, v *jsonTree) {
		if array, _, _ := t.locate(path[:len(path)-1], false); array != nil && array.isArray() {
			array.insertCell(path[len(path)-1], v)
		}
	})
}

func jsonPrettyRow(f *frame, i int) error {
	doc, err := f.jsonArg(0, i)
	if err != nil {
		return err
	}
	size := prettyPadding(doc, 0)
	if size > maxBatchBytes {
		return tooLarge()
	}
	out, err := appendPretty(slices.Grow(f.out.data, size), doc, 0)
	return f.putFound(i, out, true, err)
}

// prettyPadding returns the number of bytes that appendPretty writes around the elements. It can far exceed the document's size.
func prettyPadding(n value.JSONNode, level int) (size int) {
	for k := range n.Len() {
		size += len(",\n") + 2*(level+1) + prettyPadding(n.At(k), level+1)
	}
	if size > 0 {
		size += len("[]") + 2*level
	}
	return size
}

// appendPretty writes one element a line, indented by two spaces a level.
func appendPretty(dst []byte, n value.JSONNode, level int) (_ []byte, err error) {
	if n.Len() == 0 {
		return n.AppendText(dst)
	}
	brackets := "{}"
	if n.IsArray() {
		brackets = "[]"
	}
	line := func(level int) {
		for dst = append(dst, '\n'); level > 0; level-- {
			dst = append(dst, "  "...)
		}
	}
	dst = append(dst, brackets[0])
	for k := range n.Len() {
		if k > 0 {
			dst = append(dst, ',')
		}
		if line(level + 1); n.IsObject() {
			dst = append(value.AppendJSONQuoted(dst, n.Key(k)), ": "...)
		}
		if dst, err = appendPretty(dst, n.At(k), level+1); err != nil {
			return nil, err
		}
	}
	line(level)
	return append(dst, brackets[1]), nil
}

// jsonSearch walks a document for strings that match a LIKE pattern.
type jsonSearch struct {
	match stringTest
	meter *workMeter
	all   bool
	place value.JSONPlace // of the current value
	paths []byte          // of the matches
	ends  []int32         // of each path
	seen  []uint64        // a bitmap of the IDs of the visited values; nil if none can be visited twice
	root  int             // the greatest ID
}

// bindJSONSearch is JSON_SEARCH(doc, one_or_all, pattern [, escape [, path]]).
func bindJSONSearch(f *frame) (kernel, error) {
	id := f.expr.FieldType.Collate
	if id >= 0 || value.IsBinary(id) { // the type JSON names the binary collation, but its strings consist of characters
		id = -46
	}
	c, err := newChars(foldRules{collation: id, pattern: true}, false)
	if err != nil {
		return nil, err
	}
	c.meter = &workMeter{ctx: f.ctx}
	return eachRow(func(f *frame, i int) error {
		for k, a := range f.a {
			if k != 3 && a.null(i) {
				return f.setNull(i)
			}
		}
		all, err := f.oneOrAll(i)
		if err != nil {
			return err
		}
		escape := int64('\\')
		if len(f.a) > 3 && !f.a[3].null(i) && len(f.a[3].str(i)) > 0 {
			if utf8.RuneCount(f.a[3].str(i)) > 1 {
				return value.Errorf(value.CodeWrongArguments, "Incorrect arguments to ESCAPE")
			}
			escape = int64(f.a[3].str(i)[0])
		}
		doc, err := f.jsonArg(0, i)
		if err != nil {
			return err
		}
		if !c.meter.reserve(likeBytes(f.a[2].str(i))) {
			return c.meter.finish()
		}
		s := &jsonSearch{match: compileLike(f.a[2].str(i), escape, c), meter: c.meter, all: all, root: doc.ID()}
		if len(f.a) < 5 {
			s.walk(doc)
		} else {
			s.seen = make([]uint64, len(f.a[0].str(i))/64+1)
		}
		for k := 4; k < len(f.a) && c.meter.spend(1); k++ {
			if err := s.under(f, doc, k, i); err != nil {
				return cmp.Or(c.meter.finish(), err)
			}
		}
		if err := c.meter.finish(); err != nil {
			return err
		}
		return s.put(f, i)
	}), nil
}

// under searches what lies at the path of argument k.
func (s *jsonSearch) under(f *frame, doc value.JSONNode, k, i int) error {
	path, err := parsedArg(f, k, i, value.ParseJSONPath)
	if err != nil || !s.meter.spend(pathSteps(path, f.a[0].str(i))) {
		return err
	}
	return doc.EachAt(path, func(place value.JSONPlace, n value.JSONNode) {
		s.place = append(s.place[:0], place...)
		s.walk(n)
	})
}

// walk searches n, to which s.place leads.
func (s *jsonSearch) walk(n value.JSONNode) {
	if len(s.ends) > 0 && !s.all || len(s.paths) > maxBatchBytes || !s.firstVisit(n) {
		return
	}
	if n.Type() == value.JSONString && s.match(n.Text()) {
		s.paths = s.place.AppendPath(s.paths)
		s.ends = append(s.ends, int32(len(s.paths)))
	}
	above := len(s.place)
	for k := range n.Len() {
		s.place = append(s.place[:above], value.JSONStep{Parent: n, Index: k})
		s.walk(n.At(k))
	}
}

func (s *jsonSearch) firstVisit(n value.JSONNode) bool {
	if s.seen == nil {
		return true
	}
	word, bit := &s.seen[(s.root-n.ID())/64], uint64(1)<<((s.root-n.ID())%64)
	first := *word&bit == 0
	*word |= bit
	return first
}

// put stores the paths found: one as a string, several as an array, none as NULL.
func (s *jsonSearch) put(f *frame, i int) error {
	const entryBytes = 9 // of an entry and a length
	switch {
	case len(s.paths) > maxBatchBytes:
		return tooLarge()
	case len(s.ends) == 0:
		return f.setNull(i)
	case len(s.ends) == 1:
		return f.put(i, value.JSONFromString(s.paths))
	}
	return f.putJSON(i, len(s.paths)+entryBytes*(len(s.ends)+1), func(w *value.JSONWriter) byte {
		from := int32(0)
		return w.Array(len(s.ends), func(k int) byte {
			path := s.paths[from:s.ends[k]]
			from = s.ends[k]
			return w.Text(path)
		})
	})
}
