// Package audit writes down who did what with consequences for security: logins, refusals, and changes of schema, accounts, global variables,
// connections and the server. Each event is a line of JSON. It has neither passwords nor other literals.
package audit

import (
	"encoding/json"
	"sync"
	"time"
)

// Kind is what an event is about.
type Kind string

// The kinds of events.
const (
	Login    Kind = "login"
	Refused  Kind = "refused" // a statement without the privileges for it
	Schema   Kind = "ddl"
	Account  Kind = "account" // users, roles and their privileges
	Variable Kind = "variable"
	Kill     Kind = "kill"
	Admin    Kind = "admin"
	lost     Kind = "lost"
)

// Event is a line of the log.
type Event struct {
	Time time.Time `json:"time"`
	Kind Kind      `json:"event"`
	// Connection is the id of the client's connection, User the name that the client gave, and Account the one that it has logged in to.
	Connection uint64 `json:"connection,omitempty"`
	User       string `json:"user,omitempty"`
	Account    string `json:"account,omitempty"`
	// Client is the client's address.
	Client string `json:"client,omitempty"`
	TLS    bool   `json:"tls,omitempty"`
	DB     string `json:"db,omitempty"`
	// Statement has question marks in place of literals.
	Statement string `json:"statement,omitempty"`
	// Error is MySQL's code; 0: it succeeded.
	Error uint16 `json:"error"`
	// Lost is how many events are missing before this one.
	Lost int `json:"lost,omitempty"`
}

// File takes lines.
type File interface {
	Append(line []byte) error
	Close() error
}

// Log writes events to a file. Safe for concurrent use; a nil *Log drops them.
type Log struct {
	file   File
	failed func(error)

	mu   sync.Mutex
	lost int // events since the last that was written
}

// New makes a log. An event that cannot be written, because the disk is full, is counted, and holds nobody up: the next line that can be written
// says how many are missing. failed is told of the first of them.
func New(file File, failed func(error)) *Log { return &Log{file: file, failed: failed} }

// Write writes an event.
func (l *Log) Write(e *Event) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var lines []byte
	if l.lost > 0 {
		lines = appendLine(lines, &Event{Time: e.Time, Kind: lost, Lost: l.lost})
	}
	if err := l.file.Append(appendLine(lines, e)); err != nil {
		if l.lost == 0 {
			l.failed(err)
		}
		l.lost++
		return
	}
	l.lost = 0
}

func appendLine(b []byte, e *Event) []byte {
	line, err := json.Marshal(e)
	if err != nil { // no field can fail
		return b
	}
	return append(append(b, line...), '\n')
}

// Close closes the file.
func (l *Log) Close() error {
	if l == nil {
		return nil
	}
	return l.file.Close()
}
