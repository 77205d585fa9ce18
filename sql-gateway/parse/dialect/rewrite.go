package dialect

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// editedText is a text with edits, which are sorted by offset.
type editedText struct {
	text  string
	edits []edit
}

// edit replaces the bytes [from, to) of the original text.
type edit struct {
	from, to int
	with     string
}

// replace records an edit of the bytes [from, to). It discards earlier edits within that range, so with must already include them;
// build it with span or render.
func (t *editedText) replace(from, to int, with string) {
	t.edits = slices.DeleteFunc(t.edits, func(c edit) bool { return from < to && c.from >= from && c.to <= to })
	at, _ := slices.BinarySearchFunc(t.edits, from, func(c edit, from int) int { return c.from - from })
	t.edits = slices.Insert(t.edits, at, edit{from, to, with})
}

// render returns the bytes [from, to) of the text with the edits in that range applied.
func (t editedText) render(from, to int) string {
	var b strings.Builder
	for _, c := range t.edits {
		if c.from >= from && c.to <= to {
			b.WriteString(t.text[from:c.from] + c.with)
			from = c.to
		}
	}
	return b.String() + t.text[from:to]
}

// String returns the whole text with its edits applied.
func (t editedText) String() string { return t.render(0, len(t.text)) }

// originalOffset maps an offset in the edited text to the original.
func (t editedText) originalOffset(at int) int {
	for _, c := range t.edits {
		if at < c.from {
			return at
		}
		if at < c.from+len(c.with) {
			return c.from + offsetAfter(t.text[c.from:c.to], c.with[:at-c.from])
		}
		at += c.to - c.from - len(c.with)
	}
	return at
}

// offsetAfter maps the end of read, the beginning of a replacement, to the original. A replacement copies its operands, so the
// place is that of the shortest suffix that occurs only once. It returns 0 if there is none.
func offsetAfter(original, read string) int {
	const maxSuffix = 64
	read = strings.TrimSpace(read)
	for n := 1; n <= min(len(read), maxSuffix); n++ {
		if suffix := read[len(read)-n:]; strings.Count(original, suffix) == 1 {
			_, rest, _ := strings.Cut(original, suffix)
			return len(original) - len(strings.TrimLeft(rest, " \t\r\n"))
		}
	}
	return 0
}

// rewriter collects edits to a tokenized text.
type rewriter struct {
	editedText
	mode mysql.SQLMode
	syntax.Tokens
	labels []edit                            // edits that column labels may contain although an outer edit has absorbed them
	fixups []func(ast.StmtNode) ast.StmtNode // applied after parsing, to add what the rewritten text omits
	err    error                             // for syntax that is recognized and rejected, such as INTO OUTFILE
}

func newRewriter(text string, mode mysql.SQLMode) *rewriter {
	return &rewriter{editedText: editedText{text: text}, mode: mode, Tokens: syntax.Parts(text, mode)}
}

// The first word of a trigger may be one of these classes of tokens.
const (
	anyQuotedName = "<name>"
	anyIntroducer = "<introducer>"
)

// rewrite applies the extensions of a level to text.
func rewrite(text string, mode mysql.SQLMode, l level) *rewriter {
	r := newRewriter(text, mode)
	type match struct{ token, row int }
	var found []match
	for i, t := range r.Tokens {
		word := t.Word
		if t.Kind == syntax.Name {
			word = anyQuotedName
		} else if strings.HasPrefix(word, "_") {
			word = anyIntroducer
		}
		for _, row := range byFirstWord[l][word] {
			trigger := extensions[row].trigger
			if _, rest, ok := strings.Cut(trigger, " "); ok && !r.Match(i+1, rest) {
				continue
			}
			if !strings.HasSuffix(trigger, " (") || r.ClosingParen(i+strings.Count(trigger, " ")) >= 0 {
				found = append(found, match{i, row})
			}
		}
	}
	slices.SortFunc(found, func(a, b match) int {
		return cmp.Or(r.Tokens[b.token].Depth-r.Tokens[a.token].Depth, a.row-b.row, a.token-b.token)
	})
	for _, m := range found {
		extensions[m.row].rewrite(r, m.token)
	}
	return r
}

// span returns the text of tokens [i, end) with the edits applied.
func (r *rewriter) span(i, end int) string {
	if i >= end {
		return ""
	}
	return r.render(r.Tokens[i].From, r.Tokens[end-1].To())
}

// set replaces the tokens [i, end).
func (r *rewriter) set(i, end int, with string) {
	r.replace(r.Tokens[i].From, r.Tokens[end-1].To(), with)
}

// insert inserts text before token i.
func (r *rewriter) insert(i int, text string) { r.replace(r.Tokens[i].From, r.Tokens[i].From, text) }

// restore adjusts the statement parsed from the rewritten text to match the original. It restores the column labels, and
// applies the fixups.
func (r *rewriter) restore(stmt ast.StmtNode) ast.StmtNode {
	var pairs []string
	for _, c := range slices.Concat(r.edits, r.labels) {
		if c.from == c.to { // an insertion is recognized together with the byte after it
			c.with, c.to = c.with+r.text[c.to:c.to+1], c.to+1
		}
		if c.with != "" {
			pairs = append(pairs, c.with, r.text[c.from:c.to])
		}
	}
	labels := strings.NewReplacer(pairs...)
	astutil.Each(stmt, func(f *ast.SelectField) { f.SetText(nil, labels.Replace(f.Text())) })
	for _, fixup := range r.fixups {
		stmt = fixup(stmt)
	}
	return stmt
}
