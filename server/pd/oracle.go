package pd

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
)

const (
	logicalBits = 18
	logicalMax  = 1<<logicalBits - 1
	// tsoWindow is how far ahead of the clock the durable bound runs. After a crash timestamps start at the bound, so a
	// longer window saves writes and costs a longer time during which physical time stands still.
	tsoWindow = 3 * time.Second
	// tsoPauseMax is how far a crash and a recovery can put the stored bound ahead of a correct clock. A new oracle waits that out.
	tsoPauseMax = tsoWindow + recoverAhead
)

// Timestamp is physical milliseconds and a counter within them, as one number: physical<<18 | logical.
type Timestamp uint64

// Physical is the milliseconds of t.
func (t Timestamp) Physical() int64 { return int64(t >> logicalBits) }

// Logical is the counter of t.
func (t Timestamp) Logical() int64 { return int64(t & logicalMax) }

// Oracle hands out timestamps that strictly increase over the life of a cluster.
//
// The invariant: no timestamp is handed out at or above bound, and bound is durable before it takes effect. So whoever
// starts from the stored bound starts above everything that was ever handed out.
//
// TTLs of locks, leases and the GC life time are differences of physical parts, so these must keep pace with real time even if the
// wall clock is set back. They come from a slewedClock. Only where the oracle has to start above that clock, the physical part
// stands still while the logical part counts; when that is used up the physical part steps ahead.
type Oracle struct {
	state State

	saving *semaphore.Weighted // held while the bound is written; taken before mu

	mu    sync.Mutex
	clock slewedClock
	last  Timestamp
	count uint64 // given out since the start
	bound int64  // milliseconds; protected by mu, changed under saving only
}

// newOracle continues from the stored bound. The clock has no effect before the first timestamp, because a process that has just
// started may yet find that its own is wrong.
func newOracle(ctx context.Context, state State, clock Clock) (*Oracle, error) {
	o := &Oracle{state: state, clock: slewedClock{source: clock, since: clock.Elapsed()}, saving: semaphore.NewWeighted(1)}
	bound, err := loadInt(ctx, state, keyTSO)
	if err != nil {
		return nil, err
	}
	o.bound, o.last = int64(bound), Timestamp(bound)<<logicalBits
	return o, nil
}

// resume continues the clock of the former oracle if the stored bound shows that this one's is behind it, or unknown. The bound
// can have been a window ahead of that clock. Counting the window as time that has passed would take it from the TTLs of live
// locks. The caller holds mu, and has issued no timestamp, so last is at the stored bound.
func (o *Oracle) resume() {
	switch now, bound := o.now(), o.last.Physical(); {
	case bound == 0 && now <= 0: // a new cluster has nothing but this machine's clock
		o.clock.advanceTo(o.clock.source.agreed().Round(0))
	case bound-now > tsoPauseMax.Milliseconds():
		o.clock.advanceTo(time.UnixMilli(bound).Add(-tsoWindow))
	}
}

// now reads the clock in milliseconds. The caller holds mu.
func (o *Oracle) now() int64 {
	now, _ := o.clock.peek()
	return now.UnixMilli()
}

// lead returns how far the oracle's clock is ahead of the cluster's time.
func (o *Oracle) lead() time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, lead := o.clock.peek()
	return lead
}

// standstill returns the time until the oracle's clock reaches the last timestamp.
func (o *Oracle) standstill() time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := max(o.now(), o.clock.source.agreed().UnixMilli())
	return time.Duration(max(o.last.Physical()-now, 0)) * time.Millisecond
}

// firstJump returns how far the clock is beyond the stored bound, or 0 once a timestamp has been issued.
func (o *Oracle) firstJump() time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.count > 0 {
		return 0
	}
	return o.clock.source.agreed().Sub(time.UnixMilli(o.bound))
}

// Next reserves count timestamps and returns the last: they are [last-count+1, last].
func (o *Oracle) Next(ctx context.Context, count uint32) (Timestamp, error) {
	if count == 0 || count > logicalMax {
		return 0, fmt.Errorf("timestamp count %d is not in [1, %d]", count, logicalMax)
	}
	for {
		last, ok, want := o.take(count)
		if ok {
			return last, nil
		}
		if err := o.extend(ctx, want); err != nil {
			return 0, err
		}
	}
}

// take is Next if the bound allows it; else want is the millisecond that the bound must exceed.
func (o *Oracle) take(count uint32) (last Timestamp, ok bool, want int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.count == 0 {
		o.resume()
	}
	at, _ := o.clock.read()
	now := at.UnixMilli()
	physical, logical := o.last.Physical(), o.last.Logical()+int64(count)
	if now > physical {
		physical, logical = now, int64(count)
	} else if logical > logicalMax {
		physical, logical = physical+1, int64(count)
	}
	if physical >= o.bound {
		return 0, false, physical
	}
	o.last = Timestamp(physical)<<logicalBits | Timestamp(logical)
	o.count += uint64(count)
	return o.last, true, 0
}

// skip continues at gap past a timestamp that is in use, unless a later one has been handed out. Next extends the bound.
func (o *Oracle) skip(used Timestamp, gap time.Duration) (skipped bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.count == 0 && used.Physical() < o.now() { // the first timestamp is later anyway, unless the clock is corrected
		o.last = max(o.last, used)
	}
	if used <= o.last {
		return false
	}
	o.last = Timestamp(used.Physical()+gap.Milliseconds()) << logicalBits
	o.clock.advanceTo(time.UnixMilli(o.last.Physical()))
	return true
}

// given is the last timestamp that was handed out, and how many were since the start.
func (o *Oracle) given() (last Timestamp, count uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.last, o.count
}

// extend makes the bound durable above the given millisecond. The window counts from the clock, so that restarts in quick
// succession do not add up their windows.
func (o *Oracle) extend(ctx context.Context, past int64) error {
	if err := o.saving.Acquire(ctx, 1); err != nil {
		return err
	}
	defer o.saving.Release(1)
	o.mu.Lock()
	enough, bound := o.bound > past, max(past+1, o.now()+tsoWindow.Milliseconds())
	o.mu.Unlock()
	if enough {
		return nil // somebody else extended it while this call waited
	}
	return o.saveBound(ctx, bound)
}

// saveBound writes and then uses a new bound. The caller holds saving.
func (o *Oracle) saveBound(ctx context.Context, bound int64) error {
	err := o.state.Save(ctx, Pair{keyTSO, strconv.AppendInt(nil, bound, 10)})
	if err != nil {
		return fmt.Errorf("save the bound of timestamps: %w", err)
	}
	o.mu.Lock()
	o.bound = bound
	o.mu.Unlock()
	return nil
}

// refresh moves the bound ahead in good time, so that Next need not wait for it. While nobody asks for timestamps it
// does nothing.
func (o *Oracle) refresh(ctx context.Context) error {
	half := tsoWindow.Milliseconds() / 2
	if err := o.saving.Acquire(ctx, 1); err != nil {
		return err
	}
	defer o.saving.Release(1)
	o.mu.Lock()
	now := o.now()
	used := o.count > 0 && o.last.Physical() > o.bound-2*half
	ample := o.bound-now > half
	bound := max(o.bound, now+2*half)
	o.mu.Unlock()
	if !used || ample {
		return nil
	}
	return o.saveBound(ctx, bound)
}

// release gives back the unused part of the window. The next timestamp extends it again.
func (o *Oracle) release(ctx context.Context) error {
	if err := o.saving.Acquire(ctx, 1); err != nil {
		return err
	}
	defer o.saving.Release(1)
	o.mu.Lock()
	// Lowered before it is written: whoever asks meanwhile waits for saving, and then extends from here.
	o.bound = o.last.Physical() + 1
	bound := o.bound
	o.mu.Unlock()
	return o.saveBound(ctx, bound)
}

// loadInt reads a decimal, 0 if there is none.
func loadInt(ctx context.Context, s State, key string) (uint64, error) {
	pairs, err := s.Load(ctx, key)
	if err != nil {
		return 0, err
	}
	for _, p := range pairs {
		if p.Key != key {
			continue
		}
		v, err := strconv.ParseUint(string(p.Value), 10, 64)
		if err != nil {
			return 0, fmt.Errorf("stored %s is not a number: %w", key, err)
		}
		return v, nil
	}
	return 0, nil
}
