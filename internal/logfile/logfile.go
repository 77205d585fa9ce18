// Package logfile writes the log of a process asynchronously, so that a full or stalled disk does not block callers. It
// limits the rate of repeated messages, so that they do not fill the disk.
package logfile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync/atomic"
	"time"
)

// Writer writes lines in the background, so that logging does not block on a full or hanging disk. Lines beyond a bound are
// dropped and counted.
type Writer struct {
	f     io.WriteCloser
	lines chan logLine
	lost  atomic.Int64
	limit limiter
	stop  chan struct{}
	done  chan error
}

// logLine is a line, or a question whether all before it are written.
type logLine struct {
	text    []byte
	written chan struct{} // nil: a line
}

const (
	logLinesMax = 4096
	// logPatience is how long closing waits for the last lines.
	logPatience = 3 * time.Second
)

// NewWriter starts the goroutine that writes to f. Close stops it and closes f.
func NewWriter(f io.WriteCloser) *Writer {
	l := &Writer{f: f, lines: make(chan logLine, logLinesMax), stop: make(chan struct{}), done: make(chan error, 1)}
	l.limit.kinds = map[messageKind]*repeats{}
	go func() { l.done <- l.run() }()
	return l
}

// Write implements io.Writer for one line at a time. It never fails, as there is nowhere to report a failure.
func (l *Writer) Write(line []byte) (int, error) {
	select {
	case l.lines <- logLine{text: bytes.Clone(line)}:
	default:
		l.lost.Add(1)
	}
	return len(line), nil
}

// run writes until stop is closed and no line is left.
func (l *Writer) run() error {
	for {
		select {
		case line := <-l.lines:
			l.write(line)
		case <-l.stop:
			for len(l.lines) > 0 {
				l.write(<-l.lines)
			}
			return l.f.Close()
		}
	}
}

func (l *Writer) write(line logLine) {
	if line.written != nil {
		close(line.written)
		return
	}
	text := line.text
	if n := l.lost.Swap(0); n > 0 {
		text = fmt.Appendf(nil, "time=%s level=WARN msg=\"log lines dropped: the disk is full or too slow\" lines=%d\n%s",
			time.Now().UTC().Format(time.RFC3339Nano), n, text)
	}
	if _, err := l.f.Write(text); err != nil {
		l.lost.Add(1)
	}
}

// flush waits for what has been logged so far, if that does not take long.
func (l *Writer) flush() {
	late := time.After(logPatience)
	written := make(chan struct{})
	select {
	case l.lines <- logLine{written: written}:
	case <-late:
		return
	}
	select {
	case <-written:
	case <-late:
	}
}

// Close writes what is left, if that does not take long.
func (l *Writer) Close() error {
	l.limit.releaseAll()
	close(l.stop)
	select {
	case err := <-l.done:
		return err
	case <-time.After(logPatience):
		return errors.New("log file: the last lines could not be written in time")
	}
}

// Handler returns a handler that writes records of at least the given level to l, in text format. All handlers of l share one
// limit on repeated messages.
func (l *Writer) Handler(level slog.Leveler) slog.Handler {
	return logHandler{slog.NewTextHandler(l, &slog.HandlerOptions{Level: level}), l}
}

// logHandler writes records to a Writer.
type logHandler struct {
	slog.Handler
	file *Writer
}

// Handle implements slog.Handler.
func (h logHandler) Handle(ctx context.Context, r slog.Record) error {
	if !h.file.limit.admit(h.Handler, r) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (h logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return logHandler{h.Handler.WithAttrs(attrs), h.file}
}

// WithGroup implements slog.Handler.
func (h logHandler) WithGroup(name string) slog.Handler {
	return logHandler{h.Handler.WithGroup(name), h.file}
}

// LastWords implements zaplog.Mourner. The disk may be the reason why the process ends, so the terminal or the journal hears it, too.
func (h logHandler) LastWords(text string) {
	fmt.Fprintln(os.Stderr, "scree:", text)
	h.file.limit.releaseAll()
	h.file.flush()
}
