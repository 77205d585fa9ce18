package backup

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
)

// Dispatch says where the data files of a job are processed.
type Dispatch struct {
	// Cluster lets the stores do the work. If it is nil, this process does all of it.
	Cluster *backuptask.Cluster
	// Report, if not nil, is called when all data files are done.
	Report func(Summary)
}

// Summary counts the data files of a job by the way that they took; see package backuptask.
type Summary struct {
	Direct, Relayed, Local int
	// Notes say why files did not take the direct way.
	Notes []string
}

// String returns one line for the counts and one for each note.
func (s Summary) String() string {
	counts := fmt.Sprintf("files: %d by stores directly, %d by stores through this process, %d by this process alone",
		s.Direct, s.Relayed, s.Local)
	return strings.Join(append([]string{counts}, s.Notes...), "\n  ")
}

// assignment is a task with its part of the job.
type assignment struct {
	backuptask.Task
	job    backuptask.Job // without Location and Progress
	home   uint64         // the store that leads its region, or 0
	result *backuptask.Result
}

// dispatcher runs the tasks of one job.
//
// Each store runs the tasks of the regions that it leads, and then those of the store that has most left. A task that fails at a
// store is repeated in this process. So a job fails only with the errors of a local task, whatever is wrong with a store, and
// always makes progress. The store gets no tasks until it answers a probe again. While no store gets any, this process runs them.
type dispatcher struct {
	Dispatch
	c        *kvclient.Client
	location objectstore.Store
	writes   bool
	progress func(pairs, bytes int64) // receives increments, which are negative for a failed attempt

	shared *objectstore.Shared // nil if stores cannot access the location
	access *backuptask.Access
	queue  *queue
	relays *semaphore.Weighted

	mu        sync.Mutex // guards the following
	summary   Summary
	abandoned []string // files of failed exports
}

// run sets the result of each assignment. When it returns, no reachable store works on them any more.
func (d *dispatcher) run(ctx context.Context, all []*assignment) (err error) {
	defer func() { d.cleanUp(ctx, err == nil) }()
	d.queue, d.relays = newQueue(all), semaphore.NewWeighted(int64(max(relayedMax, d.localSlots())))
	stores, err := d.findStores(ctx)
	if err != nil {
		return err
	}
	g, running := errgroup.WithContext(ctx)
	stop := context.AfterFunc(running, d.queue.close)
	defer stop()
	var supervisors sync.WaitGroup
	for _, s := range stores {
		if s.slots > 0 {
			d.queue.addStores(1)
		}
		supervisors.Go(func() { d.supervise(running, s) })
	}
	for range d.localSlots() {
		g.Go(func() error { return d.workLocally(running) })
	}
	err = g.Wait()
	supervisors.Wait()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// localSlots returns the number of tasks that this process runs at a time. An export waits for its scans about half of the time.
func (d *dispatcher) localSlots() int {
	if d.writes {
		return 2 * runtime.GOMAXPROCS(0)
	}
	return max(2, runtime.GOMAXPROCS(0))
}

// cleanUp deletes the objects that are no part of the backup, and reports a job that has succeeded.
func (d *dispatcher) cleanUp(ctx context.Context, succeeded bool) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	if d.access != nil && d.writes {
		d.abandoned = append(d.abandoned, backuptask.TokenName)
	}
	for _, name := range d.abandoned {
		if err := d.location.Delete(ctx, name); err != nil {
			d.addNote("%s is not needed, but cannot be deleted: %v", name, err)
		}
	}
	if succeeded && d.Report != nil {
		d.Report(d.summary)
	}
}

// notesMax bounds Summary.Notes.
const notesMax = 10

func (d *dispatcher) addNote(format string, args ...any) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if text := fmt.Sprintf(format, args...); len(d.summary.Notes) < notesMax && !slices.Contains(d.summary.Notes, text) {
		d.summary.Notes = append(d.summary.Notes, text)
	}
}

// remoteStore is a store that takes part in a job. Its supervisor changes the fields only while the store has no task.
type remoteStore struct {
	id     uint64
	worker backuptask.Worker
	slots  int // 0 until the store has answered a probe
	direct bool
	// directFailed is set when a direct task has failed although the store was reachable. Later tasks are relayed.
	directFailed atomic.Bool
}

// findStores probes the stores. It returns none if the cluster version is too low, or one does not admit this client.
func (d *dispatcher) findStores(ctx context.Context) ([]*remoteStore, error) {
	if d.Cluster == nil {
		return nil, nil
	}
	metas, err := d.Cluster.PD.Stores(ctx)
	if err != nil {
		return nil, err
	}
	metas = slices.DeleteFunc(metas, func(s *metapb.Store) bool {
		return s.State != metapb.StoreState_Up || d.Cluster.PD.IsSlowStore(s.Id)
	})
	if d.shared = objectstore.Share(d.location); d.shared != nil {
		if d.access, err = backuptask.NewAccess(ctx, d.shared, d.writes, d.Cluster.IsPrivate(metas)); err != nil {
			return nil, err
		}
	}
	stores, errs := make([]*remoteStore, len(metas)), make([]error, len(metas))
	for i, meta := range metas {
		conn, err := d.Cluster.Conns.Conn(meta.Address)
		if err != nil {
			return nil, err
		}
		stores[i] = &remoteStore{id: meta.Id, worker: backuptask.Worker{Conn: conn}}
	}
	var probes sync.WaitGroup
	for i, s := range stores {
		probes.Go(func() { errs[i] = d.probe(ctx, s) })
	}
	probes.Wait()
	for i, err := range errs {
		switch status.Code(err) {
		case codes.OK:
		case codes.PermissionDenied:
			d.addNote("stores take tasks only from the certificates in security.cert-allowed-cn")
			return nil, nil
		default:
			d.addNote("store %d does not respond: %s", stores[i].id, messageOf(err))
		}
	}
	return stores, nil
}

func (d *dispatcher) probe(ctx context.Context, s *remoteStore) error {
	offer, err := s.worker.Probe(ctx, d.access)
	if err != nil {
		return err
	}
	if offer.Refusal != "" {
		d.addNote("store %d: %s", s.id, offer.Refusal)
	}
	s.slots, s.direct = offer.Slots, d.access != nil && offer.Refusal == "" && !s.directFailed.Load()
	return nil
}

// messageOf returns the text of an error without gRPC's wrapping.
func messageOf(err error) string {
	var rpc interface{ GRPCStatus() *status.Status }
	if errors.As(err, &rpc) {
		return rpc.GRPCStatus().Message()
	}
	return err.Error()
}

// The bounds of the pause before a store is probed again, which doubles.
const (
	probePauseMin = time.Second
	probePauseMax = time.Minute
)

// supervise keeps a store busy until no task is left for stores or ctx ends. The queue counts the store while it has slots.
func (d *dispatcher) supervise(ctx context.Context, s *remoteStore) {
	for pause := probePauseMin; ; pause = min(2*pause, probePauseMax) {
		if s.slots > 0 {
			var failed atomic.Bool
			var slots sync.WaitGroup
			for range s.slots {
				slots.Go(func() { d.workRemotely(ctx, s, &failed) })
			}
			slots.Wait()
			if d.queue.addStores(-1); !failed.Load() {
				return
			}
			s.slots = 0
		}
		if clock.Sleep(ctx, pause) != nil {
			return
		}
		if d.probe(ctx, s) == nil {
			d.queue.addStores(1)
		}
	}
}

// workRemotely runs tasks in one slot of a store, until none is left or a task has failed in any of its slots.
func (d *dispatcher) workRemotely(ctx context.Context, s *remoteStore, failed *atomic.Bool) {
	for !failed.Load() {
		a := d.queue.nextForStore(s.id)
		if a == nil {
			return
		}
		if err := d.runRemotely(ctx, s, a); err != nil {
			failed.Store(true)
			d.addNote("store %d failed at %s: %s", s.id, a.FileName(), messageOf(err))
			d.abandon(a)
			d.queue.putBack(a)
		}
	}
}

// relayedMax bounds the exports that are relayed at a time, unless this process has more slots. Each may buffer a part of an
// upload.
const relayedMax = 16

func (d *dispatcher) runRemotely(ctx context.Context, s *remoteStore, a *assignment) error {
	if s.direct && a.FileName() != "" {
		err := d.attempt(a, &d.summary.Direct, func(job backuptask.Job) (*backuptask.Result, error) {
			return s.worker.RunDirect(ctx, a.Task, job, d.shared, *d.access)
		})
		if err != nil && status.Code(err) != codes.Unavailable {
			s.directFailed.Store(true)
		}
		return err
	}
	if d.writes {
		if err := d.relays.Acquire(ctx, 1); err != nil {
			return err
		}
		defer d.relays.Release(1)
	}
	return d.attempt(a, &d.summary.Relayed, func(job backuptask.Job) (*backuptask.Result, error) {
		return s.worker.RunRelayed(ctx, a.Task, job)
	})
}

// abandon gives a failed export a new file name, because a store that has lost its connection may still be writing the old one.
func (d *dispatcher) abandon(a *assignment) {
	if a.Export == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.abandoned = append(d.abandoned, a.Export.Name)
	a.Export.Name = strings.TrimSuffix(a.Export.Name, fileSuffix) + "-2" + fileSuffix
}

func (d *dispatcher) workLocally(ctx context.Context) error {
	for a := d.queue.nextLocal(); a != nil; a = d.queue.nextLocal() {
		err := d.attempt(a, &d.summary.Local, func(job backuptask.Job) (*backuptask.Result, error) { return a.Run(ctx, d.c, job) })
		if err != nil && a.Export != nil {
			return fmt.Errorf("back up to %s: %w", a.FileName(), err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// attempt calls run with the job of a, and tracks its progress. If it succeeds with any pairs, it increments count under d.mu.
func (d *dispatcher) attempt(a *assignment, count *int, run func(backuptask.Job) (*backuptask.Result, error)) error {
	var reported backuptask.File
	job := a.job
	job.Location = d.location
	job.Progress = func(pairs, bytes int64) {
		d.progress(pairs-reported.Pairs, bytes-reported.Bytes)
		reported.Pairs, reported.Bytes = pairs, bytes
	}
	result, err := run(job)
	if err != nil {
		job.Progress(0, 0)
		return err
	}
	job.Progress(result.File.Pairs, result.File.Bytes)
	if a.result = result; result.File.Pairs > 0 {
		d.mu.Lock()
		*count++
		d.mu.Unlock()
	}
	d.queue.finish()
	return nil
}

// totals sums increments of progress, and passes the sums to report unless that is nil. It is safe for concurrent use.
type totals struct {
	report       func(pairs, bytes int64)
	pairs, bytes atomic.Int64
}

func (t *totals) add(pairs, bytes int64) {
	pairs, bytes = t.pairs.Add(pairs), t.bytes.Add(bytes)
	if t.report != nil {
		t.report(pairs, bytes)
	}
}

// importAll runs imports. starts has the first key that each writes, or nil where that is not known or needs no region of its own.
// Regions are split at these keys and spread over the stores first, so that all stores share the writes from the start.
func (d *dispatcher) importAll(ctx context.Context, all []*assignment, starts [][]byte) error {
	keys := slices.DeleteFunc(slices.Clone(starts), func(key []byte) bool { return key == nil })
	if err := d.c.Split(ctx, keys); err != nil {
		return err
	}
	if d.Cluster == nil || len(keys) == 0 {
		return d.run(ctx, all)
	}
	if err := d.Cluster.Scatter(ctx, keys); err != nil { // this costs only time
		d.addNote("the new regions were not spread over the stores: %v", err)
	}
	for i, a := range all {
		if starts[i] != nil {
			a.home = d.Cluster.Leader(ctx, starts[i])
		}
	}
	return d.run(ctx, all)
}
