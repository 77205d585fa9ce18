package runner

import (
	"context"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/clock"
)

// busyMeter measures how much of this machine's CPU time goes to other work. A client cannot tell the server's processes from
// others, so it looks only in pauses between the queries. Background work of the server therefore counts too.
type busyMeter struct {
	stat        func() string // returns the text of /proc/stat, or "" if there is none
	pause       time.Duration
	busy, total uint64 // ticks in all pauses
}

// newBusyMeter returns a meter whose pauses add up to about half a second. Each lasts at least two ticks of the kernel's counters.
func newBusyMeter(pauses int) *busyMeter {
	return &busyMeter{pause: max(500*time.Millisecond/time.Duration(pauses), 20*time.Millisecond), stat: func() string {
		text, _ := os.ReadFile("/proc/stat") // only Linux has it
		return string(text)
	}}
}

// sample measures during one pause.
func (m *busyMeter) sample(ctx context.Context) error {
	busy, total := parseTicks(m.stat())
	if total == 0 {
		return nil
	}
	if err := clock.Sleep(ctx, m.pause); err != nil {
		return err
	}
	if busyAfter, totalAfter := parseTicks(m.stat()); busyAfter >= busy && totalAfter >= total { // the counter iowait can fall
		m.busy, m.total = m.busy+busyAfter-busy, m.total+totalAfter-total
	}
	return nil
}

// share returns the busy share of the CPU time in the pauses, or nil if it is not known.
func (m *busyMeter) share() *float64 {
	if m.total == 0 {
		return nil
	}
	return new(min(float64(m.busy)/float64(m.total), 1))
}

// parseTicks reads the first line of /proc/stat. Time that a hypervisor has taken away counts as busy. Both results are 0 for
// other text.
func parseTicks(stat string) (busy, total uint64) {
	const idle, iowait, steal = 3, 4, 7
	line, _, _ := strings.Cut(stat, "\n")
	fields := strings.Fields(line)
	if len(fields) < steal+2 || fields[0] != "cpu" {
		return 0, 0
	}
	for i, field := range fields[1 : steal+2] { // the later ones are parts of the first two
		ticks, err := strconv.ParseUint(field, 10, 64)
		if err != nil {
			return 0, 0
		}
		if total += ticks; i != idle && i != iowait {
			busy += ticks
		}
	}
	return busy, total
}
