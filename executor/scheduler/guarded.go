package scheduler

import (
	"fmt"
	"runtime/debug"
)

// PanicError is a panic that failed a query instead of the process.
type PanicError struct {
	Value any
	Stack []byte
}

func (e *PanicError) Error() string {
	return fmt.Sprintf("internal error: %v; see the server's log", e.Value)
}

// Guarded runs f and converts a panic into a *PanicError. Worker goroutines use it so that a bug fails the query, not the process.
func Guarded(f func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = &PanicError{Value: p, Stack: debug.Stack()}
		}
	}()
	return f()
}
