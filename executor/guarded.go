package executor

import "github.com/scree-db/scree/executor/scheduler"

// PanicError is a panic that failed a query instead of the process.
type PanicError = scheduler.PanicError

// Guarded runs f and converts a panic into a *PanicError.
func Guarded(f func() error) error { return scheduler.Guarded(f) }
