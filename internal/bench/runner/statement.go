package runner

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/internal/bench/answer"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// standardMode is the SQL mode in which the tokenizer reads DuckDB's strings and identifiers.
const standardMode = "ANSI_QUOTES,NO_BACKSLASH_ESCAPES"

func identifier(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

func literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// nameOf returns the identifier that a token is, without quotes, or "".
func nameOf(t syntax.Token) string {
	if t.Kind != syntax.Word && t.Kind != syntax.Name || t.Form == syntax.Open {
		return ""
	}
	if quote := t.Text[:1]; quote == "`" || quote == `"` {
		return strings.ReplaceAll(t.Text[1:len(t.Text)-1], quote+quote, quote)
	}
	return t.Text
}

// standardQuotes converts MySQL's strings and identifiers to those of standard SQL, and removes comments.
func standardQuotes(text, mode string) string {
	return strings.TrimSpace(syntax.Replace(text, syntax.ModeOf(mode), func(t syntax.Token) string {
		switch {
		case t.Form == syntax.Open:
		case t.Kind == syntax.Comment, t.Kind == syntax.Mark, t.Kind == syntax.Hint:
			return " "
		case t.Kind == syntax.String:
			return literal(t.Value(syntax.ModeOf(mode)))
		case t.Kind == syntax.Name && t.Text[0] == '`':
			return identifier(nameOf(t))
		case t.Text == "-" && strings.HasPrefix(text[t.From+1:], "-"): // in standard SQL, two begin a comment even without a space
			return "- "
		}
		return ""
	}))
}

// statement is a query and its tokens, without final semicolons.
type statement struct {
	text string
	syntax.Tokens
}

func parse(text, mode string) statement {
	tokens := syntax.Parts(text, syntax.ModeOf(mode))
	for tokens.Word(len(tokens)-1) == ";" {
		tokens = tokens[:len(tokens)-1]
	}
	return statement{text, tokens}
}

func end(p syntax.Part) int { return p.From + len(p.Text) }

// checkReadOnly refuses what a read-only transaction would allow: statements that end it, output to files, and locks.
func (s statement) checkReadOnly() error {
	switch {
	case !s.Match(0, "select|with|table|(") || s.Has(";"):
		return errors.New("want a single SELECT statement")
	case s.Has("into|update|delete") || s.Has("for share") || s.Has("lock in"):
		return errors.New("want a SELECT statement that neither writes nor locks")
	}
	return nil
}

// tables returns the database and the name, in lower case, of each identifier that stands where a table can.
func (s statement) tables(database string) (names [][2]string) {
	inFrom := map[int]bool{} // by depth
	for i, t := range s.Tokens {
		switch {
		case s.Match(i, "from|join|straight_join|table"):
			inFrom[t.Depth] = true
		case s.Match(i, "select|where|group|having|order"):
			inFrom[t.Depth] = false
		case t.Word == "(":
			inFrom[t.Depth+1] = inFrom[t.Depth]
		case inFrom[t.Depth] && s.Match(i-1, "from|join|straight_join|table|,|("):
			qualifier, name := database, nameOf(t.Token)
			if s.Word(i+1) == "." {
				qualifier, name = name, nameOf(s.At(i+2).Token)
			}
			names = append(names, [2]string{strings.ToLower(qualifier), strings.ToLower(name)})
		}
	}
	return names
}

// outermost removes the parentheses around a whole query.
func (s statement) outermost() syntax.Tokens {
	tokens := s.Tokens
	for tokens.Word(0) == "(" && tokens.ClosingParen(0) == len(tokens)-1 {
		tokens = tokens[1 : len(tokens)-1]
	}
	return tokens
}

func (s statement) ordered() bool { return s.outermost().Find("order by") >= 0 }

// beforeLimit returns the tokens before the outermost LIMIT, and whether there is one.
func (s statement) beforeLimit() (syntax.Tokens, bool) {
	before, _, found := s.outermost().Cut("limit|fetch")
	return before, found
}

// sortColumns returns those result columns that ORDER BY refers to by position or by name.
func (s statement) sortColumns(columns []answer.Column) (positions []int) {
	before, _ := s.beforeLimit()
	_, keys, _ := before.Cut("order by")
	for _, key := range keys.Split() {
		if key, _, _ = key.Cut("asc|desc|nulls"); len(key) == 0 {
			continue
		}
		name := s.text[key[0].From:end(key[len(key)-1])]
		if len(key) == 1 {
			name = cmp.Or(nameOf(key[0].Token), name)
		}
		for i, c := range columns {
			if name == strconv.Itoa(i+1) || strings.EqualFold(name, c.Name) {
				positions = append(positions, i)
			}
		}
	}
	return positions
}

// breakTies appends all result columns to the sort keys, in the given direction.
func (s statement) breakTies(columns int, direction string) string {
	before, _ := s.beforeLimit()
	at, clause := end(before.At(len(before)-1)), " ORDER BY "
	if s.ordered() {
		clause = ", "
	}
	keys := make([]string, columns)
	for i := range keys {
		keys[i] = fmt.Sprint(i+1, " ", direction)
	}
	return s.text[:at] + clause + strings.Join(keys, ", ") + s.text[at:]
}

// foldLike makes each LIKE of a column and a literal ignore case and accents. DuckDB's LIKE ignores its default collation.
func (s statement) foldLike() string {
	text := s.text
	for i, t := range slices.Backward(s.Tokens) {
		if !s.Match(i, "like|ilike") || s.At(i+1).Kind != syntax.String {
			continue
		}
		last, operator := i-1, "ILIKE"
		if s.Word(last) == "not" {
			last, operator = last-1, "NOT ILIKE"
		}
		first := last
		for s.Word(first-1) == "." {
			first -= 2
		}
		if pattern := s.At(i + 1); nameOf(s.At(last).Token) != "" && s.Word(last) != "end" {
			from := s.At(first).From
			text = fmt.Sprintf("%sstrip_accents(%s) %s strip_accents(%s)%s",
				text[:from], text[from:end(s.At(last))], operator, pattern.Text, text[end(pattern):])
		} else {
			text = text[:t.From] + "ILIKE" + text[end(t):]
		}
	}
	return text
}
