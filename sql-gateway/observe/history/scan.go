package history

import (
	"context"
	"fmt"
	"slices"
)

// tierPart is the part of a scan that one tier serves.
type tierPart struct {
	Period
	files    *segments
	inMemory []*Frame // they follow those of the files
}

// scan visits the frames that overlap p, oldest first. It uses the coarsest tier whose windows are at most step seconds long, and
// coarser ones for times that this tier no longer has. The frames do not overlap.
func (r *Recorder) scan(ctx context.Context, p Period, step int64, visit func(*Frame)) (problems []error) {
	parts, writeErr := r.planScan(p, step)
	if writeErr != nil {
		problems = append(problems, fmt.Errorf("the newest history is only in memory: %w", writeErr))
	}
	for _, part := range slices.Backward(parts) {
		stored := Period{part.Begin, min(part.End, part.inMemory[0].Begin)}
		problems = append(problems, part.files.read(stored, func(f *Frame) bool {
			visit(f)
			return ctx.Err() == nil
		})...)
		for _, f := range part.inMemory {
			if f.overlaps(part.Period) {
				visit(f)
			}
		}
	}
	return problems
}

// planScan divides p among the tiers, newest part first.
func (r *Recorder) planScan(p Period, step int64) (parts []tierPart, writeErr error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.collect()
	now := r.opts.Now().Unix()
	for level := range r.tiers {
		t, from := &r.tiers[level], now-Retention
		if level+1 < len(r.tiers) {
			coarser := resolutions[level+1].step
			if coarser <= step {
				continue
			}
			from = windowAt(t.horizon(now)-1, coarser).End
			for above := level + 1; above+1 < len(r.tiers); above++ { // a coarser tier may have lost more
				from = max(from, windowAt(r.tiers[above].horizon(now)-1, resolutions[above+1].step).End)
			}
		}
		if part := (Period{max(p.Begin, from), p.End}); part.Seconds() > 0 {
			parts = append(parts, tierPart{part, &t.files, slices.Concat(t.unwritten, r.openFrames(level))})
			p.End = part.Begin
		}
	}
	return parts, r.writeErr
}

// openFrames returns what a tier has not closed yet, in windows of that tier. There is at least one. The caller holds mu.
func (r *Recorder) openFrames(level int) (frames []*Frame) {
	var sum *builder
	for i := level; i >= 0; i-- {
		open := r.tiers[i].open
		if open == nil {
			continue
		}
		if window := windowAt(open.Begin, resolutions[level].step); sum == nil {
			sum = newBuilder(window)
		} else if sum.Period != window {
			frames, sum = append(frames, sum.frame(rowsMax)), newBuilder(window)
		}
		sum.add(open.frame(rowsMax))
	}
	return append(frames, sum.frame(rowsMax))
}
