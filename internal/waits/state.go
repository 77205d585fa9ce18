// Package waits divides the elapsed time of a statement among a few states.
//
// A session has one Account, which its statements' contexts carry. Code that may block brackets the wait:
//
//	defer waits.Enter(ctx, waits.Commit).Leave()
//
// This does nothing if the context has no account, and it never allocates.
package waits

import (
	"slices"
	"strings"
	"time"
)

// State is the activity of a statement at an instant. If spans of several states are open, the greatest state counts.
type State uint8

// The states, in ascending precedence. The activity history stores their numbers.
const (
	Running   State = iota // no span is open
	Planning               // parsing and planning
	Store                  // a request to a store
	Client                 // sending to or receiving from the client
	Commit                 // includes the commit's requests to stores
	Timestamp              // a request to the placement driver, for a timestamp or the location of a region
	Backoff                // a pause before a retry
	Admission              // the queue for a slot or for memory, or the rate limit of a resource group
	MetadataLock
	RowLock

	// States is the number of states.
	States
)

var names = [States]string{
	"running", "planning", "store", "client", "commit", "timestamp", "backoff", "admission", "metadata lock", "row lock",
}

func (s State) String() string { return names[s] }

// Identifier returns the name with underscores, for the names of columns and fields.
func (s State) Identifier() string { return strings.ReplaceAll(names[s], " ", "_") }

// Times holds a duration for each state.
type Times [States]time.Duration

// Add adds other to t.
func (t *Times) Add(other *Times) {
	for s, d := range other {
		t[s] += d
	}
}

// Greatest returns the state with the most time.
func (t *Times) Greatest() State { return State(slices.Index(t[:], slices.Max(t[:]))) }

// Total returns the sum of all states.
func (t *Times) Total() (sum time.Duration) {
	for _, d := range t {
		sum += d
	}
	return sum
}
