package taskgroup

import (
	"context"
	"testing"
)

// Close may come before Serve has started the background jobs. Nothing would wait for them then.
func TestNoTaskStartsAfterStop(t *testing.T) {
	tasks := New()
	tasks.Stop(nil)
	tasks.Start(func(context.Context) { t.Error("a task has started") })
	tasks.Wait()
}
