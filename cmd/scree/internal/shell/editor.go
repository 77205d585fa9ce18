package shell

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/reeflective/readline"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// newEditor creates the line editor. A multi-line statement is edited as a whole.
func (s *shell) newEditor() (*readline.Shell, error) {
	rl := readline.NewShell()
	for name, value := range map[string]any{
		"cursor-position-probe":        false, // not all terminals answer the probe
		"enable-bracketed-paste":       true,  // avoids a redraw for each pasted character
		"menu-complete-display-prefix": true,  // the first Tab inserts the common prefix, later ones cycle
	} {
		if err := rl.Config.Set(name, value); err != nil {
			return nil, err
		}
	}
	rl.Prompt.Primary(s.prompt)
	rl.AcceptMultiline = func(line []rune) bool { return s.isComplete(string(line)) }
	rl.Completer = func(line []rune, cursor int) readline.Completions {
		return s.completions(string(line[:min(cursor, len(line))]))
	}
	if s.colors {
		rl.SyntaxHighlighter = func(line []rune) string { return highlight(string(line), s.mode) }
	}
	hist, err := openHistory(s.HistoryFile)
	rl.History.Delete()
	rl.History.Add("history", hist)
	return rl, err
}

// prompt returns the prompt, which shows the default database and a star for an open transaction, or the continuation prompt
// within a statement.
func (s *shell) prompt() string {
	name := "scree"
	if s.database != "" {
		name += ":" + visible(s.database)
	}
	if s.txn.Open {
		name += "*"
	}
	if s.sp.pending() {
		name = strings.Repeat(" ", max(displayWidth(name)-1, 0)) + "-"
	}
	return name + "> "
}

// isComplete reports whether text ends with a complete statement, so that Enter runs it instead of starting a new line.
func (s *shell) isComplete(text string) bool {
	sp := splitter{delimiter: s.sp.delimiter}
	sp.add(text + "\n")
	for _, more := sp.next(s.mode); more; {
		_, more = sp.next(s.mode)
	}
	return !sp.pending()
}

// ANSI escape sequences for syntax highlighting and errors.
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
	return syntax.Replace(text, mode, func(t syntax.Token) string {
		switch {
		case t.Kind == syntax.Word && keywords()[strings.ToUpper(t.Text)]:
			return keywordColor + t.Text + noColor
		case t.Kind == syntax.String:
			return stringColor + t.Text + noColor
		case t.Kind == syntax.Number:
			return numberColor + t.Text + noColor
		case t.Kind == syntax.Comment, t.Kind == syntax.Hint:
			return commentColor + t.Text + noColor
		}
		return ""
	})
}

// history stores statements in a file, one per line. A vertical tab encodes a newline within a statement.
type history struct {
	path       string // empty: the history is kept only in memory
	statements []string
}

// historyMax is the number of statements that openHistory keeps when the file has grown to more than twice as many.
const historyMax = 10000

func openHistory(path string) (*history, error) {
	h := &history{path: path}
	if path == "" {
		return h, nil
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return h, nil
	}
	if err != nil {
		return h, err
	}
	for line := range strings.SplitSeq(string(text), "\n") {
		if line != "" {
			h.statements = append(h.statements, strings.ReplaceAll(line, "\v", "\n"))
		}
	}
	if len(h.statements) > 2*historyMax {
		h.statements = h.statements[len(h.statements)-historyMax:]
		return h, h.rewrite()
	}
	return h, nil
}

// rewrite atomically replaces the file with the statements in memory.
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

// Write adds a statement. Like the mysql client, it omits statements that may contain passwords.
func (h *history) Write(text string) (int, error) {
	text = strings.TrimSpace(text)
	n := len(h.statements)
	if text == "" || mayContainPassword(text) || n > 0 && h.statements[n-1] == text {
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

// GetLine returns the statement at index i.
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

// mayContainPassword reports whether a statement may contain a password or key, and must be omitted from the history.
func mayContainPassword(text string) bool {
	text = strings.ToLower(text)
	mentions := func(word string) bool { return strings.Contains(text, word) }
	return slices.ContainsFunc([]string{"identified", "password", "_encrypt", "_decrypt"}, mentions) ||
		objectstore.MentionsCredentials(text)
}

// DefaultHistoryFile returns the path of the history file in the user's home directory, or "" if there is no home directory.
func DefaultHistoryFile() string {
	home, err := os.UserHomeDir()
	if err != nil {
		return ""
	}
	return filepath.Join(home, ".scree_history")
}
