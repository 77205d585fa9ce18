// Package audit logs security-relevant events: logins, denied statements, schema and account changes, changes of global variables,
// KILL, and server administration. Each event is one line of JSON. Events contain no passwords or other literals.
package audit

import (
	"encoding/json"
	"sync"
	"time"
)

// Kind is the category of an event.
type Kind string

// The kinds of events.
const (
	Login    Kind = "login"
	Refused  Kind = "refused" // a statement denied for lack of privileges
	Schema   Kind = "ddl"
	Account  Kind = "account" // users, roles and their privileges
	Variable Kind = "variable"
	Kill     Kind = "kill"
	Admin    Kind = "admin"
	lost     Kind = "lost"
)

// Event is one line of the log.
type Event struct {
	Time time.Time `json:"time"`
	Kind Kind      `json:"event"`
	// Connection is the ID of the client's connection. User is the name that the client sent, and Account the account that it was
	// authenticated as.
	Connection uint64 `json:"connection,omitempty"`
	User       string `json:"user,omitempty"`
	Account    string `json:"account,omitempty"`
	// Client is the client's address.
	Client string `json:"client,omitempty"`
	TLS    bool   `json:"tls,omitempty"`
	DB     string `json:"db,omitempty"`
	// Statement is the SQL text with literals replaced by question marks.
	Statement string `json:"statement,omitempty"`
	// Error is the MySQL error code, or 0 on success.
	Error uint16 `json:"error"`
	// Lost is the number of events that were dropped immediately before this line.
	Lost int `json:"lost,omitempty"`
}

// File is the destination of a Log.
type File interface {
	Append(line []byte) error
	Close() error
}

// Log writes events to a file. All connections of a gateway share one Log, and it is safe for concurrent use: mu serializes appends
// and guards lost. A nil *Log drops all events.
type Log struct {
	file   File
	failed func(error)

	mu   sync.Mutex
	lost int // events dropped since the last successful write
}

// New returns a Log that writes to file. An event that cannot be written, for example because the disk is full, is dropped and
// counted; the caller neither fails nor waits. The next successful write is preceded by a line with the number of dropped events.
// failed is called for the first error of each run of failures.
func New(file File, failed func(error)) *Log { return &Log{file: file, failed: failed} }

// Write appends an event to the log.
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
	if err != nil { // unreachable: every field can be marshalled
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
