package executor

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/executor/spill"
)

const (
	fanInMax   = 32      // runs merged at a time
	frameBytes = 1 << 20 // aimed at in batches of a run
	writersMax = 8       // workers that compress the frames of a run
	// spareFramesMin is the memory of a query from which the additional frames of several workers do not matter.
	spareFramesMin = 32 << 20
)

// spill writes the collected rows in their order as a run and forgets them.
func (s *sorted) spill(ctx context.Context) error {
	if s.collected() == 0 {
		return nil
	}
	perFrame := rowsOf(s.memory.Share(16*fanInMax, frameBytes), s.large.bytes+s.rows.bytes(), s.collected())
	s.frameRows = min(perFrame, cmp.Or(s.frameRows, batchRows(s.x)))
	if err := s.sort(ctx); err != nil {
		return err
	}
	if err := s.addRun(ctx); err != nil {
		return err
	}
	s.rows.reset()
	s.large.reset()
	s.order, s.ranges = nil, nil
	return s.set(0)
}

// addRun writes the result of nextSorted as the last run.
func (s *sorted) addRun(ctx context.Context) error {
	w := s.dir.NewWriter(s.types)
	if err := s.writeRun(ctx, w, batchShape{s.frameRows, len(s.types)}); err != nil {
		return errors.Join(err, w.Abort())
	}
	run, err := w.Finish()
	if err == nil {
		s.runs = append(s.runs, run)
	}
	return err
}

// startMerge has nextSorted return the rows of runs.
func (s *sorted) startMerge(runs []*spill.Run) error {
	s.merge = &merger{sortLayout: s.sortLayout, left: s.limit, readers: s.fileWorkers()}
	s.ranges = &rangeSorter{sortLayout: s.sortLayout, next: s.merge.next}
	for _, run := range runs {
		source, err := newRunSource(s.types, run)
		if err != nil {
			return err
		}
		s.sources, s.merge.inputs = append(s.sources, source), append(s.merge.inputs, &mergeInput{Operator: source})
	}
	return nil
}

// mergeDown merges neighbouring runs, pass by pass, until all can be merged at once.
func (s *sorted) mergeDown(ctx context.Context) error {
	for fanIn := s.fanIn(); len(s.runs) > fanIn; {
		for left := len(s.runs); left > 0; left -= fanIn {
			group := s.runs[:min(left, fanIn)]
			if err := s.startMerge(group); err != nil {
				return err
			}
			if err := errors.Join(s.addRun(ctx), closeAll(s.sources), removeRuns(group)); err != nil {
				return err
			}
			s.runs, s.sources = s.runs[len(group):], nil
		}
	}
	return nil
}

// fileWorkers returns the workers that compress and read the frames of runs.
func (s *sorted) fileWorkers() scheduler.Query {
	if least := expr.Threshold[int64](s.x, spareFramesMin, 1); s.memory.Share(1, least) < least {
		return s.workers.AtMost(1)
	}
	return s.workers
}

// writeRun compresses several frames at a time if the sort has workers.
func (s *sorted) writeRun(ctx context.Context, w *spill.Writer, shape batchShape) error {
	const framesPerWorker = 4
	workers, frames := s.fileWorkers().AtMost(writersMax), 1
	if workers.Width() > 1 {
		frames = workers.Width() * framesPerWorker
	}
	for {
		batches, err := s.nextSorted(ctx, frames, shape)
		if err != nil || len(batches) == 0 {
			return err
		}
		for round := range slices.Chunk(batches, frames) {
			encoded := make([]spill.Frame, len(round))
			err := workers.ForEach(ctx, len(round), func(_, i int) (err error) {
				encoded[i], err = s.dir.Encode(round[i])
				return err
			})
			for i := 0; i < len(encoded) && err == nil; i++ {
				s.markFrame(round[i])
				err = w.Append(encoded[i])
			}
			if err != nil {
				return err
			}
		}
	}
}

// frameMark says that so many spilled rows have a sort-key prefix of at most prefix.
type frameMark struct {
	prefix uint64
	rows   int
}

// markFrame records the last row of a frame, if only the first rows are wanted.
func (s *sorted) markFrame(b Batch) {
	if s.limit == math.MaxInt || len(s.specs) == 0 || s.ready {
		return
	}
	prefixes, _ := s.specs[0].prefixes(column.Gather(b.Cols[s.reader.places[0]], []int32{int32(b.Rows - 1)}))
	s.marks = append(s.marks, frameMark{prefixes[0], b.Rows})
}

// spilledBound returns a prefix that at least s.limit of the spilled rows do not exceed, or the greatest one.
func (s *sorted) spilledBound() uint64 {
	slices.SortFunc(s.marks, func(a, b frameMark) int { return cmp.Compare(a.prefix, b.prefix) })
	rows := 0
	for i, m := range s.marks {
		if rows += m.rows; rows >= s.limit {
			s.marks = s.marks[:i+1]
			return m.prefix
		}
	}
	return math.MaxUint64
}

// rowsOf is how many rows take so many bytes, where total bytes are those of a number of rows: a batch of them.
func rowsOf(bytes, total int64, rows int) int {
	each := total/int64(max(rows, 1)) + 1
	least := min(max(frameBytes/each, 1), 16)
	return int(min(max(bytes/each, least), column.BatchSize))
}

// fanIn is how many runs have a batch in memory at a time, each twice: packed and not, and perhaps the next one.
func (s *sorted) fanIn() int {
	frame, copies := int64(1), int64(2)
	if s.fileWorkers().Width() > 1 {
		copies++
	}
	for _, r := range s.runs {
		frame = max(frame, copies*r.FrameBytes())
	}
	return int(max(2, s.memory.Share(4, fanInMax*frame)/frame))
}

func removeRuns(runs []*spill.Run) error { return releaseAll(runs, (*spill.Run).Remove) }
