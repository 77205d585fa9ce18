package history

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/klauspost/compress/s2"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/waits"
)

// memoryDir is a Dir whose writes can be torn by a full disk, or held up.
type memoryDir struct {
	mu          sync.Mutex
	files       map[string][]byte
	full        bool
	beforeWrite func()
}

func (d *memoryDir) List() (map[string]int64, error) {
	sizes := map[string]int64{}
	for name, data := range d.files {
		sizes[name] = int64(len(data))
	}
	return sizes, nil
}

func (d *memoryDir) Append(name string) (io.WriteCloser, error) { return memoryFile{d, name}, nil }

func (d *memoryDir) Read(name string) ([]byte, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.files[name], nil
}

func (d *memoryDir) Remove(name string) error {
	delete(d.files, name)
	return nil
}

type memoryFile struct {
	*memoryDir
	name string
}

func (f memoryFile) Write(p []byte) (n int, err error) {
	f.beforeWrite()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.full {
		p, err = p[:len(p)/2], syscall.ENOSPC
	}
	f.files[f.name] = append(f.files[f.name], p...)
	return len(p), err
}

func (memoryFile) Close() error { return nil }

// fixture is a recorder with a manual clock. recorded has the time of each execution.
type fixture struct {
	*Recorder
	t        *testing.T
	dir      *memoryDir
	now      int64
	recorded []int64
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t, dir: &memoryDir{files: map[string][]byte{}, beforeWrite: func() {}}, now: 1_800_000_123}
	f.reopen()
	return f
}

func (f *fixture) reopen() {
	f.Recorder = Open(Options{Dir: f.dir, Now: func() time.Time { return time.Unix(f.now, 0) }, Log: slog.New(slog.DiscardHandler)})
}

func (f *fixture) record(shape string) {
	s := &Shape{ID: shape, Text: "select " + shape}
	f.Statement(s, Origin{"app", "web1"}, &Executions{Count: 1, Times: waits.Times{waits.Store: time.Second}})
	f.Sample(s, "web1", Sample{Activity: Activity{User: "app", State: waits.Store}, Time: time.Second})
	f.recorded = append(f.recorded, f.now)
}

func (f *fixture) run(windows int, apart int64) {
	for range windows {
		f.record("a")
		f.now += apart
		f.advance()
		f.flush()
	}
}

func (f *fixture) read(part Part, step int64) *Extract {
	x, err := f.Read(f.t.Context(), Query{Part: part, Step: step, Period: Period{0, f.now + 100}})
	require.NoError(f.t, err)
	return x
}

// requireComplete checks that each resolution has every execution of the last week once.
func (f *fixture) requireComplete() {
	f.t.Helper()
	expired, _ := slices.BinarySearch(f.recorded, windowAt(f.now-Retention, CoarseStep).Begin)
	for _, r := range resolutions {
		x := f.read(Summary, r.step)
		var end, executions, seconds int64
		for _, frame := range x.Frames {
			require.GreaterOrEqual(f.t, frame.Begin, end)
			end = frame.End
			for _, s := range frame.Samples {
				seconds += int64(s.Time / time.Second)
			}
		}
		for _, s := range x.Total.Statements {
			executions += int64(s.Count)
		}
		require.EqualValues(f.t, len(f.recorded)-expired, executions, "step %d", r.step)
		require.Equal(f.t, executions, seconds)
		var client Usage
		for _, b := range x.Breakdowns {
			client = client.Plus(b.By[ByClient]["web1"])
		}
		require.EqualValues(f.t, executions, client.Count)
		require.EqualValues(f.t, seconds, client.Work/time.Second)
	}
}

func (f *fixture) events() (kinds []EventKind) {
	for _, e := range f.read(Summary, CoarseStep).Total.Events {
		kinds = append(kinds, e.Kind)
	}
	return kinds
}

func TestKeepsAWeekThroughRestarts(t *testing.T) {
	f := newFixture(t)
	for day := range 10 {
		f.run(24, 3590)
		f.run(40+day, 5)
		if day%2 == 0 {
			f.stop()
		}
		f.reopen()
		f.run(2, 10)
		f.requireComplete()
	}
	frames := f.read(Samples, FineStep).Frames
	require.EqualValues(t, CoarseStep, frames[0].Seconds())
	require.EqualValues(t, FineStep, frames[len(frames)-1].Seconds())
	require.Greater(t, f.tiers[2].files.list[0].begin, f.now-Retention-24*3600, "expired files are removed")
}

func TestCrashIsRecordedAtItsTime(t *testing.T) {
	f := newFixture(t)
	f.run(3, 5)
	f.stop()
	f.now += 60
	f.reopen()
	f.run(3, 5)
	crash := f.now
	f.now += 3600
	f.reopen()
	require.Equal(t, []EventKind{Start, Stop, Start, Fault, Start}, f.events())
	x, err := f.Read(t.Context(), Query{Part: Events, Period: Period{crash, crash + 1}})
	require.NoError(t, err)
	require.Equal(t, Fault, x.Frames[0].Events[0].Kind)
}

func TestCoarserTierReplacesWhatExceedsTheSize(t *testing.T) {
	for level := range 2 {
		f := newFixture(t)
		files := &f.tiers[level].files
		files.bytes = 4000
		f.run(300, 15)
		size := 0
		for _, s := range files.list {
			size += len(f.dir.files[files.name(s)])
		}
		require.InDelta(t, 3500, size, 500)
		f.requireComplete()
	}
}

func TestFullDiskLosesOnlyResolution(t *testing.T) {
	f := newFixture(t)
	f.run(10, 5)
	f.dir.full = true
	f.run(2*unwrittenMax, 5)
	f.requireComplete()
	require.Contains(t, f.read(Samples, 0).Problems[0], "no space left")
	f.dir.full = false
	f.run(1, 5)
	f.requireComplete()
	f.reopen()
	f.requireComplete()
	require.Empty(t, f.read(Samples, 0).Problems)
}

func TestHangingDiskBlocksOnlyTheWriter(t *testing.T) {
	f := newFixture(t)
	hangs, resume := make(chan struct{}), make(chan struct{})
	f.dir.beforeWrite = sync.OnceFunc(func() { close(hangs); <-resume })
	f.now += 5
	f.advance()
	var writer sync.WaitGroup
	writer.Go(f.flush)
	<-hangs
	for range 20 {
		f.record("a")
		f.now += 5
		f.advance()
	}
	f.requireComplete()
	close(resume)
	f.requireComplete()
	writer.Wait()
	f.requireComplete()
}

func TestDamagedFileIsReported(t *testing.T) {
	f := newFixture(t)
	f.run(5, 5)
	data := f.dir.files["v1-5s-0"]
	data[len(data)-1]++
	f.reopen()
	f.run(2, 5)
	x := f.read(Samples, 0)
	require.Len(t, x.Frames, 6)
	require.Equal(t, []string{"the rest of the history file v1-5s-0 is skipped: damaged record"}, x.Problems)
}

func TestContinuesAfterTheClockIsSetBack(t *testing.T) {
	f := newFixture(t)
	f.run(50, 60)
	f.now, f.recorded = f.now-86400, nil
	f.advance()
	f.run(50, 60)
	f.requireComplete()
}

func TestUnconfirmedTimeExpiresNothing(t *testing.T) {
	f := newFixture(t)
	f.run(50, 3600)
	right, recorded := f.now, slices.Clone(f.recorded)
	f.opts.Reached = func() time.Time { return time.Unix(right, 0) }
	f.now += 30 * 86400
	f.advance()
	f.run(50, 60)
	f.now, f.recorded = right+2*CoarseStep, recorded
	f.advance()
	f.run(50, 60)
	f.requireComplete()
}

func TestFoldingKeepsTotalsAndFaults(t *testing.T) {
	f := newFixture(t)
	f.Event(Fault, "disk")
	for i := range shapesMax + 10 {
		f.record(fmt.Sprint(i))
		f.Event(DDL, "create")
	}
	f.run(1, 5)
	f.requireComplete()
	require.LessOrEqual(t, len(f.read(Statements, 0).Shapes), rowsMax+1)
	require.Len(t, f.events(), eventsMax+1)
	require.Subset(t, f.events(), []EventKind{Fault, Omitted})
}

func FuzzDecode(f *testing.F) {
	frame := &Frame{Period: Period{5, 10}, Samples: []Sample{{Activity: Activity{State: waits.RowLock}}}}
	record, err := encodeRecord(frame)
	require.NoError(f, err)
	f.Add(record)
	for _, doc := range []any{frame, Extract{Frames: []*Frame{frame}, Total: frame}, Extract{Frames: []*Frame{nil}}} {
		text, err := json.Marshal(doc)
		require.NoError(f, err)
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var frames []*Frame
		if _, body, rest, err := cutRecord(data); err == nil {
			require.Len(t, data, headerBytes+len(body)+len(rest))
		}
		for _, body := range [][]byte{data, s2.Encode(nil, data)} {
			if frame, err := decodeBody(body); err == nil {
				frames = append(frames, frame)
			}
		}
		if x, err := DecodeExtract(data); err == nil {
			frames = append(frames, x.allFrames()...)
		}
		sum := newBuilder(Period{0, 1})
		for _, frame := range frames {
			sum.add(frame)
		}
		require.True(t, sum.frame(1).isValid())
	})
}
