package main

import (
	"fmt"
	"os"
	"sync"
	"time"
)

// progress prints a status line to standard error if that is a terminal. show is safe for concurrent use; end must be called after
// the last show.
type progress struct {
	mu    sync.Mutex // guards last and serializes output
	label string
	last  time.Time // time of the last update; zero if standard error is not a terminal
}

func newProgress(label string) *progress {
	p := &progress{label: label}
	if info, err := os.Stderr.Stat(); err == nil && info.Mode()&os.ModeCharDevice != 0 {
		p.last = time.Now()
	}
	return p
}

func (p *progress) showKeys(pairs, bytes int64) {
	p.show(func() string { return fmt.Sprintf("%d keys (%s)", pairs, formatSize(bytes)) })
}

// show updates the status line, at most four times per second.
func (p *progress) show(state func() string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.last.IsZero() && time.Since(p.last) > time.Second/4 {
		p.last = time.Now()
		fmt.Fprintf(os.Stderr, "\r%s %s ", p.label, state())
	}
}

// end clears the line.
func (p *progress) end() {
	if !p.last.IsZero() {
		fmt.Fprint(os.Stderr, "\r\x1b[K")
	}
}
