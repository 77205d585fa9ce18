package executor

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/clock"
)

// Values is the side of a Memory that counts large values on their way: results of functions, wide rows, and the records and
// decompression windows of files. They cannot spill, and one of them may be larger than all operators together. So the limits
// of operators do not apply to them, and they make no operator spill. Only the process's ceiling bounds them.
//
// Invariant: a charge succeeds only if the values and operators of the process then fit below its ceiling; see boundFor.
//
// It implements charge.Account. A nil *Values is unbounded.
type Values Memory

// valueCounts is the part of a Memory that belongs to its Values.
type valueCounts struct {
	used atomic.Int64
	// refused is the size that the account would have had with the last charge that was refused.
	refused atomic.Int64
	// ceiling is nil unless the account is that of a process.
	ceiling atomic.Pointer[Ceiling]
}

// Ceiling bounds the values and the operators of a process together.
type Ceiling struct {
	Bytes int64
	// MakeRoom, if not nil, is called between a charge and its allocation, about once for each MiB of large values. It may wait
	// for the garbage collector.
	MakeRoom func(bytes int64)
}

// SetCeiling sets the ceiling of a process's account, which has none at first.
func (m *Memory) SetCeiling(c Ceiling) { m.values.ceiling.Store(&c) }

// Values returns the account's side for large values.
func (m *Memory) Values() *Values { return (*Values)(m) }

// Used returns the bytes that are charged now.
func (v *Values) Used() int64 {
	if v == nil {
		return 0
	}
	return v.values.used.Load()
}

// Ceiling returns that of the process in bytes, or 0 if it has none.
func (v *Values) Ceiling() int64 {
	for m := (*Memory)(v); m != nil; m = m.within {
		if c := m.values.ceiling.Load(); c != nil {
			return c.Bytes
		}
	}
	return 0
}

// Grow charges n bytes. Beyond the ceiling it fails with MySQL error 8175 and charges nothing.
func (v *Values) Grow(n int64) error { return v.grow(n, false) }

// patience is how long GrowPatiently waits. Statements that hold values may be waiting for each other.
const patience = 20 * time.Second

// GrowPatiently is Grow for work that has sent rows, and so cannot be repeated. It may exceed the ceiling by half, which keeps
// other work from beginning. Beyond that it waits for room.
func (v *Values) GrowPatiently(ctx context.Context, n int64) error {
	const poll = 10 * time.Millisecond
	for waited := time.Duration(0); ; waited += poll {
		if err := v.grow(n, true); !IsValueRefusal(err) {
			return err
		} else if waited >= patience {
			return value.Errorf(value.CodeMemoryQuota, cancelled+sharedLimit+": it has waited %v for room for its values", patience)
		}
		if err := clock.Sleep(ctx, poll); err != nil {
			return err
		}
	}
}

func (v *Values) grow(n int64, hasSent bool) error {
	if v == nil {
		return nil
	}
	var query, all int64 // the values of the account below the process's, and of the process
	process := (*Memory)(v)
	for m := process; m != nil; m = m.within {
		process, query, all = m, all, m.values.used.Add(n)
	}
	if process == (*Memory)(v) { // work outside of statements
		query = max(n, largeBytes+1)
	}
	c := process.values.ceiling.Load()
	if c != nil && all+min(process.held(), process.Limit()) > c.boundFor(query, hasSent) {
		v.values.refused.Store(v.Used())
		v.Shrink(n)
		return c.exceeded(query)
	}
	if query <= largeBytes {
		return nil
	}
	for m := (*Memory)(v); m != nil; m = m.within {
		m.noteLarge()
	}
	if c != nil && c.MakeRoom != nil && all/largeBytes != (all-n)/largeBytes {
		c.MakeRoom(n)
	}
	return nil
}

// Shrink gives n bytes back.
func (v *Values) Shrink(n int64) {
	for m := (*Memory)(v); m != nil; m = m.within {
		m.values.used.Add(-n)
	}
}

// Demand returns how much of the operators' limit a query should reserve after a refusal of memory. That is its peak, or the
// part of the limit that its values wanted of the ceiling. The latter is at most half, so that a refusal of values is never
// taken for the query's own fault.
func (m *Memory) Demand() int64 {
	ceiling := m.Values().Ceiling()
	if ceiling == 0 {
		return m.Peak()
	}
	part := min(float64(m.values.refused.Load())/float64(ceiling), 0.5)
	return max(m.Peak(), int64(part*float64(m.within.Limit())))
}

// boundFor returns the ceiling for a query with so many bytes of values. Work that has sent rows gets half as much again. An eighth
// beyond that is left for ordinary batches, so that large values cannot make them fail.
func (c *Ceiling) boundFor(query int64, hasSent bool) int64 {
	switch {
	case query <= largeBytes:
		return c.Bytes + c.Bytes/2 + c.Bytes/8
	case hasSent:
		return c.Bytes + c.Bytes/2
	}
	return c.Bytes
}

// exceeded is the error of a query that needs so many bytes for its values.
func (c *Ceiling) exceeded(needed int64) error {
	if needed > c.Bytes {
		return value.Errorf(value.CodeMemoryQuota,
			cancelled+"for a single SQL query: its values need more than the %d bytes that memory-limit leaves for them", c.Bytes)
	}
	return value.Errorf(value.CodeMemoryQuota,
		cancelled+sharedLimit+": the %d bytes that "+valuesLimit, c.Bytes)
}
