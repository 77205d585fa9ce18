package sim

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/server/resolvedts"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/columnar/replicas"
)

// columnSetup is shared by the columnar replicas of all stores.
type columnSetup struct {
	options    columnar.Options
	workers    int   // of replicas.Options
	lockMemory int64 // of txn.ManagerOptions
	safePoint  uint64
	totals     columnTotals
}

// columnTotals sum up the stores that have ended.
type columnTotals struct {
	fromBlocks, fromDeltas, fromRows, built, merged, attached, detached, ingested uint64
	largeWrites, deferredCommits                                                  uint64
}

// columnsRowsMin is replicas.Options.RowsMin.
const columnsRowsMin = 8

// columnNode is the part of a node that serves columnar scans. It is wired as in server/node.
type columnNode struct {
	store    *columnar.Store
	endpoint *coprocessor.Endpoint
	scans    *coprocessor.ScanPriority
	safe     *resolvedts.Tracker
}

func (n *node) openColumns() {
	o := n.c.columns.options
	o.FS, o.Dir, o.NewDecoder, o.Flush = slowFS{n.m.FS, n.m.Tasks}, "columns", coprocessor.NewColumnDecoder, n.m.Data.AsyncFlush
	o.Logger, o.Get = n.strictLogger(), n.m.Data.Get
	segments, err := columnar.Open(o)
	n.c.w.Fail(errors.Join(err, syncRoot(n.m.FS)))
	n.columns = &columnNode{store: segments}
	n.locks.RaiseSafePoint(n.c.columns.safePoint)
}

// syncRoot makes the directory of the segments survive a power cut.
func syncRoot(fs vfs.FS) error {
	root, err := fs.OpenDir("")
	if err != nil {
		return err
	}
	return errors.Join(root.Sync(), root.Close())
}

func (n *node) startColumns() *coprocessor.Endpoint {
	regions, cn := store{n.m.Raft, n.m.Tasks}, n.columns
	cn.scans = coprocessor.NewScanPriority(2, time.Now, n.sleep)
	o := replicas.Options{
		Store: cn.store, TS: n.timestamp, Regions: n.replicas, StoreID: n.m.ID, RowsMin: columnsRowsMin, Idle: 300 * time.Millisecond,
		Workers: n.c.columns.workers,
		Resume: func(ctx context.Context) {
			n.m.Tasks.Await(raftsim.WithName(ctx, raftsim.Name(ctx)+" resumes"), always)
		},
		Announce: func(ctx context.Context, to uint64, req *copb.Request) error {
			return n.send(ctx, to, "announcement", func(other *node) {
				if refusal := other.columns.endpoint.Handle(ctx, req).OtherError; refusal != "" {
					n.c.w.Fail(errors.New(refusal))
				}
			})
		},
	}
	cn.endpoint = coprocessor.NewEndpoint(slowSnapshots{regions}, n.locks, coprocessor.Options{
		Concurrency: 2, Columnar: o, Sleep: n.sleep, Scans: cn.scans, Logger: n.strictLogger(),
	})
	cn.safe = resolvedts.New(resolvedts.Deps{
		StoreID: n.m.ID, Regions: regions, Locks: n.locks, TS: n.timestamp,
		Tell: func(ctx context.Context, to uint64, req *kvrpcpb.CheckLeaderRequest) error {
			return n.send(ctx, to, "resolved timestamps", func(other *node) { other.columns.safe.CheckLeaders(req.Regions) })
		},
	})
	n.m.Tasks.Go(func() {
		for n.sleep(n.ctx, 700*time.Millisecond) == nil {
			cn.store.Relieve()
			cn.store.Save()
			_ = cn.safe.Advance(n.ctx) // it fails while the placement driver is silent
		}
	})
	return cn.endpoint
}

// admitCommit implements txn.ManagerOptions.Defer.
func (n *node) admitCommit(ctx context.Context) (done func(), err error) {
	n.c.columns.totals.deferredCommits++
	return n.columns.scans.AdmitCommit(ctx)
}

// afterLargeWrite implements txn.ManagerOptions.AfterLargeWrite.
func (n *node) afterLargeWrite() {
	n.c.columns.totals.largeWrites++
	n.columns.endpoint.AfterLargeWrite()
}

// closeColumns does not wait: background work ends when the machine drains its tasks.
func (n *node) closeColumns() {
	s, t := n.columns.endpoint.Columns(), &n.c.columns.totals
	t.fromBlocks, t.fromDeltas, t.fromRows = t.fromBlocks+s.RowsFromColumns, t.fromDeltas+s.RowsFromDeltas, t.fromRows+s.RowsFromRows
	t.built, t.merged, t.attached, t.detached = t.built+s.Built, t.merged+s.Merged, t.attached+s.Attached, t.detached+s.Detached
	go func() { n.c.w.Fail(errors.Join(n.columns.endpoint.Close(), n.columns.store.Close())) }()
}

// OnApplied implements raftstore.Observer.
func (n *node) OnApplied(w storage.AppliedWrite) {
	n.c.committedSpans += len(w.Committed())
	if n.columns == nil {
		return
	}
	if w.Ingested() {
		n.c.columns.totals.ingested++
	}
	n.columns.store.Applied(w)
}

// OnExpire implements raftstore.Observer.
func (n *node) OnExpire(spans storage.CommitMap) {
	if n.columns != nil {
		n.columns.store.Expiring(spans)
	}
}

// OnErase implements raftstore.Observer.
func (n *node) OnErase(removals []storage.Modify) func() {
	if n.columns == nil {
		return nil
	}
	return n.columns.store.Erasing(removals)
}

func (n *node) sleep(ctx context.Context, d time.Duration) error {
	if n.ctx.Err() == nil {
		n.m.Tasks.Sleep(raftsim.WithName(ctx, fmt.Sprintf("sleep of %v", d)), d)
	} else {
		n.m.Tasks.Await(ctx, always)
	}
	return errors.Join(ctx.Err(), n.ctx.Err())
}

func (n *node) timestamp(ctx context.Context) (uint64, error) {
	n.m.Tasks.Await(raftsim.WithName(ctx, "timestamp"), always)
	if n.c.silent || n.ctx.Err() != nil {
		return 0, errSilent
	}
	ts, err := n.c.pd.Oracle().Next(ctx, 1)
	return uint64(ts), err
}

func (n *node) replicas(start, end []byte) (list []replicas.Region) {
	for _, r := range n.m.Raft.RegionsBetween(start, end) {
		list = append(list, replicas.Region{Region: r.Region, IsLeader: r.IsLeader})
	}
	return list
}

// send delivers a message to another store, if both are up.
func (n *node) send(ctx context.Context, to uint64, what string, deliver func(*node)) error {
	n.m.Tasks.Await(raftsim.WithName(ctx, fmt.Sprintf("%s for %d", what, to)), always)
	other := n.c.nodes[to]
	if n.ctx.Err() != nil || !n.m.Up() || other == nil || !other.m.Up() {
		return errLost
	}
	deliver(other)
	return nil
}

// strictLogger logs to the trace, and fails the run on an error message. Columnar code survives panics and damaged segments by
// falling back to rows, which no comparison of results would notice.
func (n *node) strictLogger() *slog.Logger {
	return slog.New(slog.NewTextHandler(traceWriter{n}, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

type traceWriter struct{ n *node }

func (w traceWriter) Write(line []byte) (int, error) {
	_, text, _ := strings.Cut(strings.TrimSpace(string(line)), " ") // without the time
	if w.n.c.w.Note("store %d: %s", w.n.m.ID, text); strings.HasPrefix(text, "level=ERROR") {
		w.n.c.w.Fail(fmt.Errorf("store %d logged: %s", w.n.m.ID, text))
	}
	return len(line), nil
}

// slowFS lets time pass when a build creates a file. Computing takes no simulated time, so no write would overlap a build.
type slowFS struct {
	vfs.FS
	tasks *raftsim.Tasks
}

func (fs slowFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if !strings.Contains(name, "segments") { // the segment list is written under a mutex
		fs.tasks.Sleep(raftsim.WithName(context.Background(), "create "+name), 15*time.Millisecond)
	}
	return fs.FS.Create(name, category)
}

// slowSnapshots lets other events happen between a snapshot and its use.
type slowSnapshots struct{ store }

func (s slowSnapshots) Snapshot(ctx context.Context, at storage.Region, o storage.ReadOptions) (storage.Snapshot, error) {
	snap, err := s.store.Snapshot(ctx, at, o)
	s.tasks.Sleep(ctx, 2*time.Millisecond)
	return snap, err
}
