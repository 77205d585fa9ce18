package main

import (
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

type stuckComponent chan struct{}

func (c stuckComponent) Close() { <-c }

func (c stuckComponent) await() { <-c }

// Goroutines with the same stack share a line, and those that stop a component come first.
func TestDescribeGoroutines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := make(stuckComponent)
		var running sync.WaitGroup
		defer running.Wait()
		defer close(c)
		running.Go(c.Close)
		for range 3 {
			running.Go(c.await)
		}
		synctest.Wait()
		first, rest, _ := strings.Cut(describeGoroutines(), "\n")
		require.Regexp(t, `^ +1 \w+\.stuckComponent\.Close:\d+ < `, first)
		require.Regexp(t, `(?m)^ +3 \w+\.stuckComponent\.await:\d+ < `, rest)
	})
}
