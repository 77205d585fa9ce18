package shell

import (
	"fmt"
	"io"
	"os"
	"unicode"
	"unicode/utf8"

	"golang.org/x/term"
)

// visible returns text with its control characters and invalid bytes written as \x1b or \u009b, so that a terminal shows them
// instead of obeying them. Tabs and line ends are kept.
func visible(text string) string {
	var out []byte
	kept := 0
	for i := 0; i < len(text); {
		r, n := utf8.DecodeRuneInString(text[i:])
		layout := r == '\t' || r == '\n' || r == '\r' && i+1 < len(text) && text[i+1] == '\n'
		switch {
		case n == 1 && (r == utf8.RuneError || unicode.IsControl(r) && !layout):
			out, kept = fmt.Appendf(append(out, text[kept:i]...), `\x%02x`, text[i]), i+n
		case n > 1 && unicode.IsControl(r):
			out, kept = fmt.Appendf(append(out, text[kept:i]...), `\u%04x`, r), i+n
		}
		i += n
	}
	if out == nil {
		return text
	}
	return string(out) + text[kept:]
}

// visibleWriter applies visible to a stream. It holds back a character or a CRLF that a write splits; the shell's output always
// ends with a newline.
type visibleWriter struct {
	to      io.Writer
	pending string
}

// Write implements io.Writer.
func (w *visibleWriter) Write(p []byte) (int, error) {
	text := w.pending + string(p)
	end := len(text)
	for i := end - 1; i >= max(end-utf8.UTFMax, 0); i-- {
		if utf8.RuneStart(text[i]) {
			if !utf8.FullRuneInString(text[i:]) || text[i:] == "\r" {
				end = i
			}
			break
		}
	}
	w.pending = text[end:]
	if _, err := io.WriteString(w.to, visible(text[:end])); err != nil {
		return 0, err
	}
	return len(p), nil
}

func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// visibleAt returns a writer to w, whose output ends up at destination. If that is a terminal, the writer applies visible.
func visibleAt(destination, w io.Writer) io.Writer {
	if isTerminal(destination) {
		return &visibleWriter{to: w}
	}
	return w
}

// visibleError is an error for a terminal. Messages of the server quote values.
type visibleError struct{ error }

// Error implements error.
func (e visibleError) Error() string { return visible(e.error.Error()) }

// Unwrap returns the original error.
func (e visibleError) Unwrap() error { return e.error }
