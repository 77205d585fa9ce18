//go:build !linux

package wire

import "runtime"

// passTurn lets those go on that the scheduler knows to be ready.
func passTurn() { runtime.Gosched() }
