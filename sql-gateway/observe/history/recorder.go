package history

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/clock"
)

// Process identifies the process of a history.
type Process struct {
	Name    string    `json:"name"` // the address of its gateway, or else of its store or placement driver
	Release string    `json:"release"`
	Started time.Time `json:"started"`
	Stores  []uint64  `json:"stores,omitempty"`
}

// Options configure a Recorder.
type Options struct {
	Process Process
	Dir     Dir // if it is nil, only the most recent frames are kept, in memory
	Now     func() time.Time
	// Reached returns a time that has certainly passed. Files expire by it. If it is nil, they expire by the times of frames.
	Reached func() time.Time
	Log     *slog.Logger
}

// Recorder is the history of a process. It is safe for concurrent use. It holds no lock during I/O.
type Recorder struct {
	Shapes Shapes
	opts   Options

	mu       sync.Mutex // acquired before ended.mu
	tiers    [len(resolutions)]tier
	writeErr error // of the last flush

	// ended has the executions that are not yet in the open window. It has its own lock, so statements do not wait for readers.
	ended struct {
		mu      sync.Mutex
		byKey   map[executionKey]*Executions
		clients clients
	}
}

type executionKey struct {
	shape *Shape
	user  string
}

// otherShapes stands for the statements beyond a limit.
var otherShapes = new(Shape)

// Open continues the history in a directory. Files that cannot be read are logged, and do not keep a process from starting.
func Open(o Options) *Recorder {
	r := &Recorder{opts: o}
	r.ended.byKey, r.ended.clients = make(map[executionKey]*Executions), clients{}
	for i := range r.tiers {
		r.tiers[i].files.resolution, r.tiers[i].files.dir = resolutions[i], o.Dir
	}
	r.tiers[0].open = newBuilder(windowAt(o.Now().Unix(), FineStep))
	if o.Dir != nil {
		if err := r.resume(); err != nil {
			o.Log.Warn("cannot read all of the activity history", "err", err)
		}
	}
	r.advance()
	r.Event(Start, "The process started, with release %s.", o.Process.Release)
	return r
}

// resume rebuilds the windows that were open when the previous process ended, and records how it ended.
func (r *Recorder) resume() error {
	sizes, err := r.opts.Dir.List()
	problems := []error{err}
	var ends [len(resolutions)]int64
	for i := range r.tiers {
		r.tiers[i].files.load(sizes)
		ends[i], err = r.tiers[i].files.end()
		problems = append(problems, err)
	}
	stopped := false
	for level := len(r.tiers) - 1; level > 0; level-- {
		problems = append(problems, r.tiers[level-1].files.read(since(ends[level]), func(f *Frame) bool {
			r.addTo(level, f)
			stopped = slices.ContainsFunc(f.Events, func(e Event) bool { return e.Kind == Stop })
			return true
		})...)
	}
	if end := ends[0]; end > 0 && end < r.opts.Now().Unix()+clockSlack {
		r.tiers[0].open = newBuilder(windowAt(end, FineStep))
		if !stopped {
			r.tiers[0].open.addEvents(Event{
				end * 1000, Fault, "The process ended without a shutdown: it was killed or crashed, or its machine failed.", 0,
			})
		}
	}
	return errors.Join(problems...)
}

// Process returns Options.Process.
func (r *Recorder) Process() Process { return r.opts.Process }

// Statement records executions that have ended.
func (r *Recorder) Statement(shape *Shape, from Origin, e *Executions) {
	key, ended := executionKey{shape, from.User}, &r.ended
	ended.mu.Lock()
	defer ended.mu.Unlock()
	sum := ended.byKey[key]
	if sum == nil && len(ended.byKey) >= shapesMax {
		key = executionKey{shape: otherShapes}
		sum = ended.byKey[key]
	}
	if sum == nil {
		sum = new(Executions)
		ended.byKey[key] = sum
	}
	sum.Add(e)
	client := ended.clients.at(from)
	client.Count += e.Count
	client.Examined += e.Examined
}

// Sample records that a session from a host was seen running a statement. It sets the sample's Shape and Period.
func (r *Recorder) Sample(shape *Shape, host string, s Sample) {
	s.Shape, s.Period = shape.ID, windowAt(r.opts.Now().Unix(), 1)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.tiers[0].open.shapes[shape.ID] = *shape
	r.tiers[0].open.addSample(s)
	r.tiers[0].open.clients.at(Origin{s.User, host}).Load[s.State] += s.Time
}

// Metric records a reading. A quotient without a value, such as the mean of nothing, is no reading.
func (r *Recorder) Metric(name string, value float64) {
	if math.IsNaN(value) || math.IsInf(value, 0) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	metrics := r.tiers[0].open.metrics
	metrics[name] = metrics[name].Plus(Stat{1, value, value})
}

// eventTextMax limits the text of an event, in bytes.
const eventTextMax = 400

// Event records an event. Its text must not contain values of users.
func (r *Recorder) Event(kind EventKind, format string, args ...any) {
	r.EventEnded(kind, 0, format, args...)
}

// EventEnded records an event that has lasted until now.
func (r *Recorder) EventEnded(kind EventKind, lasted time.Duration, format string, args ...any) {
	r.advance()
	e := Event{r.opts.Now().UnixMilli(), kind, Clip(fmt.Sprintf(format, args...), eventTextMax), lasted.Milliseconds()}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.tiers[0].open.addEvents(e)
}

// collect moves the ended executions to the open window. The caller holds mu.
func (r *Recorder) collect() {
	r.ended.mu.Lock()
	ended, byClient := r.ended.byKey, r.ended.clients
	r.ended.byKey, r.ended.clients = make(map[executionKey]*Executions), clients{}
	r.ended.mu.Unlock()
	open := r.tiers[0].open
	for _, c := range byClient {
		open.clients.add(c)
	}
	for key, sum := range ended {
		sum.Period, open.shapes[key.shape.ID] = open.Period, *key.shape
		open.addStatement(Statement{key.shape.ID, key.user, *sum})
	}
}

// clockSlack is the number of seconds by which the clock may be behind the open window. Beyond it, the history continues at the
// clock's time, and overwrites later frames.
const clockSlack = 60

// advance begins a new window if it is time to.
func (r *Recorder) advance() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now, open := r.opts.Now().Unix(), r.tiers[0].open; now >= open.End || now < open.Begin-clockSlack {
		r.beginWindow(now)
	}
}

// beginWindow closes the finest window, and opens the one of an instant. The caller holds mu.
func (r *Recorder) beginWindow(at int64) {
	r.collect()
	r.closeWindow(0)
	r.tiers[0].open = newBuilder(windowAt(at, FineStep))
}

// stopWait is how long Run waits for the last write.
const stopWait = 2 * time.Second

// Run closes and writes windows until ctx ends. It then records that the process has stopped.
func (r *Recorder) Run(ctx context.Context) {
	due, done := make(chan struct{}, 1), make(chan struct{})
	go func() {
		defer close(done)
		for range due {
			r.flush()
		}
		r.stop()
	}()
	const step = FineStep * time.Second
	for clock.Sleep(ctx, step-time.Duration(r.opts.Now().UnixNano())%step) == nil {
		r.advance()
		select {
		case due <- struct{}{}:
		default: // the disk is slow, and the next flush writes this window too
		}
	}
	close(due)
	select {
	case <-done:
	case <-time.After(stopWait):
		r.opts.Log.Warn("the end of the activity history could not be written in time")
	}
}

func (r *Recorder) stop() {
	r.Event(Stop, "The process was shut down.")
	r.mu.Lock()
	r.beginWindow(r.tiers[0].open.End)
	r.mu.Unlock()
	r.flush()
	for i := range r.tiers {
		if err := r.tiers[i].files.close(); err != nil {
			r.opts.Log.Warn("cannot close a file of the activity history", "err", err)
		}
	}
}

// reached limits an instant to the time that has certainly passed.
func (r *Recorder) reached(at int64) int64 {
	if r.opts.Reached == nil {
		return at
	}
	return min(at, r.opts.Reached().Unix())
}

// flush writes the closed windows. Only one goroutine may call it.
func (r *Recorder) flush() {
	if r.opts.Dir == nil {
		return
	}
	var err error
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range r.tiers {
		for t := &r.tiers[i]; len(t.unwritten) > 0 && err == nil; {
			f, dropped := t.unwritten[0], t.dropped
			r.mu.Unlock()
			if err = t.files.write(f, dropped, r.reached(f.Begin)); err == nil && i+1 < len(r.tiers) {
				err = t.files.removeBefore(dropped) // after a restart, the coarser tier must still replace the gap
			}
			r.mu.Lock()
			if err == nil && t.unwritten[0] == f { // otherwise it was dropped meanwhile
				t.unwritten = slices.Delete(t.unwritten, 0, 1)
			}
		}
	}
	if err != nil && r.writeErr == nil {
		r.opts.Log.Warn("cannot write the activity history; keeping the newest part in memory", "err", err)
	}
	r.writeErr = err
}
