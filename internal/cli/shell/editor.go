package shell

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/reeflective/readline"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// newEditor makes the line editor. A statement of several lines is edited as a whole.
func (s *shell) newEditor() (*readline.Shell, error) {
	rl := readline.NewShell()
	for name, value := range map[string]any{
		"cursor-position-probe":        false, // not all terminals answer
		"enable-bracketed-paste":       true,  // else each character of a text that is pasted is drawn
		"menu-complete-display-prefix": true,  // the first Tab inserts what all candidates begin with, the next ones choose
	} {
		if err := rl.Config.Set(name, value); err != nil {
			return nil, err
		}
	}
	rl.Prompt.Primary(s.prompt)
	rl.AcceptMultiline = func(line []rune) bool { return s.complete(string(line)) }
	rl.Completer = func(line []rune, cursor int) readline.Completions {
		return s.completions(string(line[:min(cursor, len(line))]))
	}
	if s.colors {
		rl.SyntaxHighlighter = func(line []rune) string { return highlight(string(line), s.mode) }
	}
	past, err := openHistory(s.HistoryFile)
	rl.History.Delete()
	rl.History.Add("history", past)
	return rl, err
}

// prompt shows the database.
func (s *shell) prompt() string {
	name := "scree"
	if s.database != "" {
		name += ":" + s.database
	}
	if s.sp.pending() {
		name = strings.Repeat(" ", max(displayWidth(name)-1, 0)) + "-"
	}
	return name + "> "
}

// complete reports whether Enter runs what has been typed, instead of beginning another line.
func (s *shell) complete(text string) bool {
	sp := splitter{delimiter: s.sp.delimiter}
	sp.add(text + "\n")
	for _, more := sp.next(s.mode); more; {
		_, more = sp.next(s.mode)
	}
	return !sp.pending()
}

// The colours of a statement's parts, and of errors, as terminals number them.
const (
	keywordColor = "\x1b[1;34m"
	stringColor  = "\x1b[32m"
	numberColor  = "\x1b[36m"
	commentColor = "\x1b[90m"
	errorColor   = "\x1b[31m"
	noColor      = "\x1b[0m"
)

// highlight colours the tokens of a statement.
func highlight(text string, mode sqlMode) string {
	var out strings.Builder
	end := 0
	scan := syntax.New(text, mode)
	for {
		t := scan.Scan()
		if t.Kind == syntax.End {
			out.WriteString(text[end:])
			return out.String()
		}
		color := ""
		switch t.Kind {
		case syntax.Word:
			if keywords()[strings.ToUpper(t.Text)] {
				color = keywordColor
			}
		case syntax.String:
			color = stringColor
		case syntax.Number:
			color = numberColor
		case syntax.Comment, syntax.Hint:
			color = commentColor
		}
		out.WriteString(text[end:t.From])
		end = t.To()
		if color == "" {
			out.WriteString(t.Text)
		} else {
			out.WriteString(color + t.Text + noColor)
		}
	}
}

// history keeps statements in a file, one in a line: a vertical tab stands for the end of a line within a statement.
type history struct {
	path       string // empty: memory alone
	statements []string
}

// historyMax bounds what is read of earlier sessions.
const historyMax = 10000

func openHistory(path string) (*history, error) {
	h := &history{path: path}
	if path == "" {
		return h, nil
	}
	f, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return h, nil
	}
	if err != nil {
		return h, err
	}
	defer f.Close()
	lines := bufio.NewReader(f)
	for {
		line, err := lines.ReadString('\n')
		if line = strings.TrimSuffix(line, "\n"); line != "" {
			h.statements = append(h.statements, strings.ReplaceAll(line, "\v", "\n"))
		}
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return h, err
		}
	}
	if len(h.statements) > 2*historyMax {
		h.statements = h.statements[len(h.statements)-historyMax:]
		return h, h.rewrite()
	}
	return h, nil
}

// rewrite shortens the file.
func (h *history) rewrite() error {
	var text strings.Builder
	for _, st := range h.statements {
		text.WriteString(strings.ReplaceAll(st, "\n", "\v") + "\n")
	}
	temporary := h.path + ".new"
	if err := os.WriteFile(temporary, []byte(text.String()), 0o600); err != nil {
		return err
	}
	return os.Rename(temporary, h.path)
}

// Write adds a statement. Those with passwords are left out, as MySQL's client does.
func (h *history) Write(text string) (int, error) {
	text = strings.TrimSpace(text)
	n := len(h.statements)
	if text == "" || namesPassword(text) || n > 0 && h.statements[n-1] == text {
		return n, nil
	}
	h.statements = append(h.statements, text)
	if h.path == "" {
		return n + 1, nil
	}
	f, err := os.OpenFile(h.path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return n + 1, err
	}
	_, err = fmt.Fprintln(f, strings.ReplaceAll(text, "\n", "\v"))
	return n + 1, errors.Join(err, f.Close())
}

// GetLine returns a statement by its number.
func (h *history) GetLine(i int) (string, error) {
	if i < 0 || i >= len(h.statements) {
		return "", fmt.Errorf("no statement %d in the history", i)
	}
	return h.statements[i], nil
}

// Len returns the number of statements.
func (h *history) Len() int { return len(h.statements) }

// Dump returns all statements.
func (h *history) Dump() any { return h.statements }

// namesPassword tells statements that the history leaves out.
func namesPassword(text string) bool {
	text = strings.ToLower(text)
	return strings.Contains(text, "identified") || strings.Contains(text, "password")
}

// DefaultHistoryFile is in the user's home directory, or "" if there is none.
func DefaultHistoryFile() string {
	home, err := os.UserHomeDir()
	if err != nil {
		return ""
	}
	return filepath.Join(home, ".scree_history")
}
