package history

import "slices"

// resolution is the length of a tier's windows and its retention, in seconds, and the limit of its files.
type resolution struct{ step, keep, bytes int64 }

// Lengths of windows, and retentions, in seconds.
const (
	FineStep, FineRetention = 5, 3 * 3600
	MinuteStep              = 60
	CoarseStep, Retention   = 600, 7 * 24 * 3600
)

// resolutions has the finest first. Each step divides the next.
var resolutions = [...]resolution{
	{FineStep, FineRetention, 64 << 20},
	{MinuteStep, 2 * 24 * 3600, 96 << 20},
	{CoarseStep, Retention, 96 << 20},
}

// StepFor returns the length of windows in which to show p: one that is still kept, and makes at most 360 of them.
func StepFor(p Period, now int64) int64 {
	const windowsMax = 360
	for _, r := range resolutions {
		if p.Begin >= now-r.keep && p.Seconds() <= r.step*windowsMax {
			return r.step
		}
	}
	return CoarseStep * (1 + p.Seconds()/(CoarseStep*windowsMax))
}

// unwrittenMax is the number of a tier's frames that stay in memory while they cannot be written.
const unwrittenMax = 120

// tier is the history at one resolution. Recorder.mu guards all fields but files.
//
// Everything recorded is in exactly one of these, as long as it is retained: the files, unwritten, or the open window of this tier
// or of a finer one. Only the first unwritten frame may be in a file as well.
type tier struct {
	files     segments
	open      *builder // may be nil, except in the finest tier
	unwritten []*Frame
	dropped   int64 // the end of the last frame that was never written
}

// closeWindow ends the open window of a tier, and adds it to the next tier. The caller holds mu.
func (r *Recorder) closeWindow(level int) {
	t := &r.tiers[level]
	f := t.open.frame(rowsMax)
	t.dropped = min(t.dropped, f.Begin) // the clock may have been set back
	if len(t.unwritten) == unwrittenMax {
		t.dropped = t.unwritten[0].End
		t.unwritten = slices.Delete(t.unwritten, 0, 1)
	}
	t.open, t.unwritten = nil, append(t.unwritten, f)
	if level+1 < len(r.tiers) {
		r.addTo(level+1, f)
	}
}

// addTo adds a frame of the next finer tier. The caller holds mu.
func (r *Recorder) addTo(level int, f *Frame) {
	t := &r.tiers[level]
	window := windowAt(f.Begin, t.files.step)
	if t.open != nil && t.open.Period != window {
		r.closeWindow(level)
	}
	if t.open == nil {
		t.open = newBuilder(window)
	}
	t.open.add(f)
}

// horizon returns the time from which the tier is complete. The caller holds Recorder.mu.
func (t *tier) horizon(now int64) int64 {
	from := max(now-t.files.keep, t.dropped)
	if list := t.files.snapshot(); len(list) > 0 {
		from = max(from, list[0].begin)
	}
	return from
}
