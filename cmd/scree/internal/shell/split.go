package shell

import (
	"cmp"
	"strings"
	"unicode"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// sqlMode is that of the session: it decides where strings end.
type sqlMode = mysql.SQLMode

// statement is one statement of the input without its end mark, or a command of the shell.
type statement struct {
	text     string // or the argument of a command
	first    string // its first word, in upper case
	vertical bool   // ended with \G
	command  string // name of a command; empty for SQL
	line     int    // where it begins in the input, from 1
}

// splitter cuts input into statements at the delimiter, \g and \G outside of quotes and comments, and finds the shell's commands.
type splitter struct {
	text      strings.Builder
	scan      syntax.Scanner
	mode      sqlMode      // that scan reads in
	begin     int          // where in text the statement begins that has not ended
	lines     int          // ends of lines in front of begin
	first     syntax.Token // of that statement, if it has one
	open      bool         // text ends within a string or comment
	ended     bool         // no more input comes
	delimiter string       // empty: a semicolon
}

// add takes more input: one or more whole lines.
func (s *splitter) add(text string) {
	if strings.TrimSpace(s.text.String()[s.begin:]) == "" {
		s.skipTo(s.text.Len())
		s.restart("", s.mode)
	}
	s.text.WriteString(text)
	s.scan.More(s.text.String())
}

// restart has only rest left of the input, to be read in a mode.
func (s *splitter) restart(rest string, mode sqlMode) {
	s.text.Reset()
	s.begin = 0
	s.text.WriteString(rest)
	s.scan, s.mode = syntax.New(s.text.String(), mode), mode
	s.skipTo(0)
}

// skipTo has the next statement begin at a place.
func (s *splitter) skipTo(at int) {
	s.lines += strings.Count(s.text.String()[s.begin:at], "\n")
	s.scan.Seek(at)
	s.begin, s.first, s.open = at, syntax.Token{}, false
}

// finish says that what is left is a statement.
func (s *splitter) finish() { s.ended = true }

// pending reports whether a statement has begun and not ended.
func (s *splitter) pending() bool { return s.open || s.first.Kind != syntax.End }

// endMark is what ends a statement beside \g and \G.
func (s *splitter) endMark() string {
	return cmp.Or(s.delimiter, ";")
}

// next returns the next complete statement, which is read in a mode: the one before may have changed it.
func (s *splitter) next(mode sqlMode) (statement, bool) {
	if mode != s.mode {
		s.restart(s.text.String()[s.begin:], mode)
	}
	for {
		t := s.scan.Next()
		s.open = t.Form == syntax.Open
		if t.Kind == syntax.End || t.Form == syntax.Open && !s.ended {
			return s.rest()
		}
		if at, n := s.findEnd(t); n > 0 {
			if st, ok := s.cut(at, n); ok {
				return st, true
			}
			continue
		}
		if name := s.unknownCommand(t); name != "" {
			line, _, _ := strings.Cut(s.text.String()[t.From:], "\n")
			st := statement{command: name, line: s.lineOf(t.From)}
			s.skipTo(t.From + len(line))
			return st, true
		}
		if c, from, ok := s.findCommand(t); ok {
			if st, ok := s.takeCommand(c, t, from); ok {
				return st, true
			}
			continue
		}
		if s.first.Kind == syntax.End || s.first.Is("(") {
			s.first = t
		}
	}
}

// findEnd finds what ends a statement within a token, or begins with it.
func (s *splitter) findEnd(t syntax.Token) (at, n int) {
	delimiter := s.endMark()
	rest := s.text.String()[t.From:]
	switch {
	case strings.HasPrefix(rest, delimiter):
		return t.From, len(delimiter)
	case t.Is(`\`) && len(rest) > 1 && strings.IndexByte("gG", rest[1]) >= 0:
		return t.From, len(`\g`)
	case t.Kind == syntax.Word:
		if n := strings.Index(t.Text, delimiter); n > 0 { // end$$
			if s.first.Kind == syntax.End {
				s.first = t
			}
			return t.From + n, len(delimiter)
		}
	}
	return 0, 0
}

// unknownCommand returns the backslash command that t begins if that is not one of the shell's, such as psql's \dt or \timing.
// These must not be read as \d or \t with the other letters as a delimiter or a statement.
func (s *splitter) unknownCommand(t syntax.Token) (name string) {
	if !t.Is(`\`) || s.first.Kind != syntax.End {
		return ""
	}
	rest := s.text.String()[t.To():]
	word := rest[:len(rest)-len(strings.TrimLeftFunc(rest, unicode.IsLetter))]
	if word == "" {
		return ""
	}
	c := commandByLetter(word[0])
	if c != nil && (len(word) == 1 || c.name == quitCommand || c.argument && c.name != delimiterCommand) {
		return ""
	}
	return `\` + word
}

// findCommand recognizes a command: a backslash with a character, or a name where a statement would begin. from is where its argument does.
func (s *splitter) findCommand(t syntax.Token) (c *command, from int, ok bool) {
	rest := s.text.String()[t.From:]
	if t.Is(`\`) && len(rest) > 1 {
		c = commandByLetter(rest[1])
		return c, t.From + 2, c != nil
	}
	if s.first.Kind != syntax.End || t.Kind != syntax.Word {
		return nil, 0, false
	}
	c = commandByName(t.Text)
	if c == nil || !c.argument && s.argument(t.To()) != "" {
		return nil, 0, false
	}
	if c.sql && s.lineHasEnd(t.To()) {
		return nil, 0, false // the server runs it
	}
	return c, t.To(), true
}

// argument is what stands behind a command: the rest of its line, up to the delimiter.
func (s *splitter) argument(from int) string {
	line, _, _ := strings.Cut(s.text.String()[from:], "\n")
	line, _, _ = strings.Cut(line, s.endMark())
	return strings.TrimSpace(line)
}

func (s *splitter) lineHasEnd(from int) bool {
	line, _, _ := strings.Cut(s.text.String()[from:], "\n")
	return strings.Contains(line, s.endMark()) || strings.Contains(line, `\g`) || strings.Contains(line, `\G`)
}

// takeCommand removes a command from the input. The statement in which a backslash command stands goes on behind it.
func (s *splitter) takeCommand(c *command, t syntax.Token, from int) (st statement, ok bool) {
	text := s.text.String()
	end := from
	if c.argument {
		line, _, _ := strings.Cut(text[from:], "\n")
		end += len(line)
		if c.name != delimiterCommand { // whose argument is the next one
			if n := strings.Index(line, s.endMark()); n >= 0 {
				end = from + n + len(s.endMark())
			}
		}
	} else if strings.HasPrefix(strings.TrimLeft(text[from:], " \t"), s.endMark()) && t.Kind == syntax.Word {
		end += strings.Index(text[from:], s.endMark()) + len(s.endMark())
	}
	st = statement{command: c.name, line: s.lineOf(t.From)}
	if c.argument {
		st.text = s.argument(from)
	}
	switch c.name {
	case delimiterCommand:
		s.delimiter = strings.TrimSpace(text[from:end])
		s.skipTo(end)
		return st, false
	case clearCommand:
		s.skipTo(end)
		return st, false
	}
	if s.first.Kind == syntax.End {
		s.skipTo(end)
		return st, true
	}
	if c.name == printCommand {
		st.text = strings.TrimSpace(text[s.begin:t.From])
	}
	s.restart(text[s.begin:t.From]+text[end:], s.mode)
	return st, true
}

func (s *splitter) lineOf(at int) int {
	return s.lines + 1 + strings.Count(s.text.String()[s.begin:at], "\n")
}

// cut ends a statement at an end mark of n bytes. ok is false if there is nothing to run.
func (s *splitter) cut(at, n int) (st statement, ok bool) {
	text := s.text.String()
	st = s.statement(text[s.begin:at])
	st.vertical = text[at:at+n] == `\G`
	s.skipTo(at + n)
	return st, st.first != ""
}

// rest is what stands behind the last end mark: a statement if no more input comes.
func (s *splitter) rest() (st statement, ok bool) {
	if !s.ended {
		return statement{}, false
	}
	text := s.text.String()
	st = s.statement(text[s.begin:])
	s.skipTo(len(text))
	return st, st.first != ""
}

// statement is the one that has begun, with its text. Without a first word it is nothing but comments.
func (s *splitter) statement(text string) statement {
	if s.first.Kind == syntax.End {
		return statement{}
	}
	return statement{text: strings.TrimSpace(text), first: strings.ToUpper(s.first.Text), line: s.lineOf(s.first.From)}
}
