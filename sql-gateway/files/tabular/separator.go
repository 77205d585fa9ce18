package tabular

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// separators are the candidate cell separators, most likely first.
var separators = []string{",", ";", "\t", "|"}

// doubleColon is a candidate only if it yields a column of numbers or dates, because names and addresses contain it too.
const doubleColon = "::"

var validSeparator = regexp.MustCompile(`^([^\r\n[:^ascii:]]|[!#-/:-@\[\]-\x60{-~]{2,8})$`)

func separatorName(separator string) string {
	names := map[string]string{",": "commas", ";": "semicolons", "\t": "tabs", "|": "bars", " ": "spaces"}
	if len(separator) == 1 {
		return cmp.Or(names[separator], fmt.Sprintf("%q", separator[0]))
	}
	return "'" + separator + "'"
}

// split is the result of reading a sample with one separator.
type split struct {
	dialect
	records []*record // the first ones
	// width is the number of cells, above 1, that most records have, and even is the number of these records among all.
	width, even, all int
}

// splitSample reads the records of a sample that are neither empty nor malformed.
func (l *layout) splitSample(sample []byte, separator string, gap int) split {
	s, widths := split{dialect: l.dialect}, make(map[int]int)
	s.separator, s.gap = separator, gap
	reader := newRecordReader(bytes.NewReader(sample), s.dialect, nil)
	reader.escapes = bytes.Contains(sample, []byte(`\"`))
	for n := 1; n <= 10*sampledMax; n++ {
		r, err := reader.next()
		if err != nil { // the full read reports it
			break
		}
		width := len(r.cells)
		if r.fault != nil || r.omitted != "" || width == 1 && r.isEmpty() {
			continue
		}
		if s.all++; s.all <= sampledMax {
			s.records = append(s.records, r.clone())
		}
		if widths[width]++; width > 1 && (widths[width] > s.even || widths[width] == s.even && width > s.width) {
			s.even, s.width = widths[width], width
		}
	}
	if s.even > 0 && len(s.records[0].cells) == 1 && separator != "," && (s.even < 2 || s.even*2 < s.all) {
		s.even = 0 // an ordinary character of a single column
	}
	return s
}

// separatingComma matches a comma that is neither between digits nor before a space.
var separatingComma = regexp.MustCompile(`(^|\D),[^ ]|,([^ \d]|$)`)

// detectSeparator chooses the separator that gives the most records of one width, and names those that give as many.
func (l *layout) detectSeparator(sample []byte) {
	o := l.options
	for range min(o.Skip, bytes.Count(sample, []byte("\n"))-2) {
		_, sample, _ = bytes.Cut(sample, []byte("\n"))
	}
	var rest []byte
	for line := range bytes.Lines(sample) {
		if _, marked := cutCommentMark(line); !marked {
			rest = append(rest, line...)
		}
	}
	if bytes.Count(rest, []byte("\n")) > 1 {
		sample = rest
	}
	var splits []split
	for _, separator := range separators {
		splits = append(splits, l.splitSample(sample, separator, 0))
	}
	if s := l.splitSample(sample, doubleColon, 0); s.width > 2 && s.hasTypedColumn() {
		splits = append(splits, s)
	}
	best := splits[0]
	for _, s := range splits[1:] {
		if s.even > best.even || s.even == best.even && s.even > 0 &&
			(s.width > best.width || s.separator == "\t" || best.separator == "," && !separatingComma.Match(sample)) {
			best = s
		}
	}
	undivided := !bytes.ContainsAny(firstLine(sample), ",;|")
	oneColumn := len(o.Existing) == 1 || o.Target != nil && len(o.Target.Columns) == 1
	if strings.Contains(strings.ToLower(l.file.Name)+".", ".tsv.") && !o.Spaces && (undivided || best.even == 0) {
		best = splits[slices.Index(separators, "\t")]
	} else if o.Spaces || undivided && best.even < best.all && o.Dialect == "" && !oneColumn {
		if s, columns := l.splitAtSpaces(sample); o.Spaces || columns && s.even > best.even {
			best, l.ruler = s, s.ruler()
		} else if best.even == 0 && s.even > 1 && (len(s.records[0].cells) > 2 || s.gap > 1 || s.typedColumns() > 0) {
			l.report("the file has one column; if spaces separate its cells, use %s", o.spell("separator", "spaces"))
		}
	}
	l.dialect = best.dialect
	for _, s := range splits {
		if s.separator != best.separator && s.even >= max(best.even, 1) && !o.Spaces {
			l.report("%s would divide the lines too, into %d cells; %s does that",
				separatorName(s.separator), s.width, o.spell("separator", strings.ReplaceAll(s.separator, "\t", `\t`)))
		}
	}
}

// splitAtSpaces splits a sample at all runs of spaces, or only at those of two and more if its cells contain single ones. columns
// is true if the lines cannot be the values of one column. The first must then be a header by its own evidence: its names are
// quoted, or there is one for each padded column and one stands above numbers or dates.
func (l *layout) splitAtSpaces(sample []byte) (s split, columns bool) {
	s, wide := l.splitSample(sample, " ", 1), l.splitSample(sample, " ", 2)
	if bytes.Contains(firstLine(sample), []byte(`" "`)) {
		return s, s.even > 0
	}
	if wide.even > s.even || wide.even == s.even && wide.even > 0 && s.typedColumns() <= wide.typedColumns() {
		s = wide
	}
	return s, s.even > 1 && wide.even*2 > s.all && len(s.records[0].cells) == s.width && vote(s.records[0], s.records[1:]).isHeader()
}

// hasTypedColumn reports whether a column of the sample has numbers or dates.
func (s split) hasTypedColumn() bool {
	for i := range s.width {
		if sampleColumn(s.records, i).shape > wordShape {
			return true
		}
	}
	return false
}

// digitGroups matches a code such as 030 123 4567.
var digitGroups = regexp.MustCompile(`^(0\d|[+(])[\d ()-]+$`)

// typedColumns counts the columns after the first that are not text. Lines that are single values, such as 31 Dec 2026, have none.
func (s split) typedColumns() (n int) {
	line := s.records[len(s.records)-1].source()
	single := shapeOf(line) == timeShape || shapeOf(line) == numberShape || digitGroups.MatchString(line)
	for i := 1; i < min(s.width, len(s.records[0].cells)) && !single; i++ {
		if sampleColumn(s.records[1:], i).shape > wordShape {
			n++
		}
	}
	return n
}

var word, twoWords, nonASCII = regexp.MustCompile(`\S+`), regexp.MustCompile(`\S \S`), regexp.MustCompile(`[[:^ascii:]]`)

// ruler returns the ranges of the first line's words, if single spaces separate cells although most lines are aligned with it.
func (s split) ruler() [][]int {
	if s.gap != 1 || s.even == 0 || !strings.Contains(s.records[0].source(), "  ") {
		return nil
	}
	ruler := word.FindAllStringIndex(nonASCII.ReplaceAllString(s.records[0].source(), "x"), -1)
	aligned := slices.DeleteFunc(slices.Clone(s.records), func(r *record) bool { return isShifted(r, ruler) })
	if len(aligned)*2 < len(s.records) {
		return nil
	}
	return ruler
}

// isShifted reports whether a record has nothing in one range of a ruler, and two words that may be one cell.
func isShifted(r *record, ruler [][]int) bool {
	line := []rune(r.source())
	return slices.ContainsFunc(ruler, func(at []int) bool {
		return strings.TrimSpace(string(line[min(at[0], len(line)):min(at[1], len(line))])) == ""
	}) && twoWords.Match(r.raw)
}
