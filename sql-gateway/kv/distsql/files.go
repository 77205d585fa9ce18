package distsql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/storage/kvclient"
)

// FilePart is a part of a scan of files. It has the same rows wherever and however often it is read.
type FilePart interface {
	// Request returns the data of a dag.RequestFiles for an encoded plan.
	Request(plan []byte) ([]byte, error)
	// Account counts the work that a store has reported.
	Account(report []byte) error
}

// partsPerStore is the number of parts for each store that are running or waiting to be read.
const partsPerStore = 2

// SelectFiles has stores run the DAG of req over parts of files, and returns the rows in the order of the parts. It does not use
// the ranges of req.
//
// The rows of a part are held back until it is complete. If its store fails, they are discarded, and another store repeats it. A
// part that no store delivers is read in the gateway, by the operator that local returns. That covers stores that refuse the
// request, results that are too large to be held back, and faults of the files, which the gateway then meets and reports itself.
func SelectFiles(
	ctx context.Context, c *kvclient.Client, req *Request, stores []uint64, parts []FilePart,
	local func(part int) (executor.Operator, error),
) (executor.Operator, error) {
	data, err := encodePlan(c, req.DAG)
	if err != nil {
		return nil, fmt.Errorf("encode DAG: %w", err)
	}
	f := &fileSelector{s: &selector{req: req, data: data, client: c}, stores: stores, parts: parts, local: local}
	f.s.holdbacks.Memory, f.s.holdbacks.Dir = req.Memory, req.Env.Spill
	f.s.ctx, f.s.cancel = context.WithCancel(waits.ReadAhead(ctx))
	f.startParts()
	return f, nil
}

// fileSelector is the operator of SelectFiles.
type fileSelector struct {
	s      *selector // for the request and its accounts
	stores []uint64
	parts  []FilePart
	local  func(part int) (executor.Operator, error)

	started []*partResult     // of the parts from next on
	next    int               // the first part that has not been opened
	current executor.Operator // nil between parts

	mu     sync.Mutex
	failed []uint64 // stores that get no further parts
}

// partResult is the outcome of a part once done is closed. If it has neither rows nor an error, the gateway has to read the part.
type partResult struct {
	done chan struct{}
	rows *executor.Holdback
	err  error
}

func (f *fileSelector) startParts() {
	for len(f.started) < partsPerStore*len(f.stores) && f.next+len(f.started) < len(f.parts) {
		part, r := f.next+len(f.started), &partResult{done: make(chan struct{})}
		f.started = append(f.started, r)
		f.s.spawn(func() {
			defer close(r.done)
			r.err = executor.Guarded(func() (err error) {
				r.rows, err = f.runPart(part)
				return err
			})
		})
	}
}

// errNoRoom ends a request whose rows cannot be held back.
var errNoRoom = errors.New("the result of a part is too large to be held back")

// runPart asks one store after the other, beginning with that of the part.
func (f *fileSelector) runPart(part int) (*executor.Holdback, error) {
	for i := range f.stores {
		store := f.stores[(part+i)%len(f.stores)]
		if f.hasFailed(store) {
			continue
		}
		req, err := f.s.fileRequest(f.parts[part])
		if err != nil {
			return nil, err
		}
		rows := f.s.holdbacks.NewHoldback(f.s.req.Fields, executor.HoldbackBytes)
		resp, err := f.ask(store, req, rows)
		if err == nil && resp.OtherError == "" && resp.RegionError == nil {
			return rows, f.s.finishPart(f.parts[part], store, resp)
		}
		f.noteFailure(store, cmp.Or(err, errors.New(resp.GetOtherError()+resp.GetRegionError().GetMessage())))
		if cerr := errors.Join(rows.Close(), context.Cause(f.s.ctx)); cerr != nil || err == nil || errors.Is(err, errNoRoom) {
			return nil, cerr
		}
		f.mu.Lock()
		f.failed = append(f.failed, store)
		f.mu.Unlock()
	}
	return nil, nil
}

// noteFailure keeps the first reason why a store has not delivered a part, for EXPLAIN ANALYZE.
func (f *fileSelector) noteFailure(store uint64, err error) {
	f.s.mu.Lock()
	defer f.s.mu.Unlock()
	if stats := f.s.req.Stats; stats != nil && stats.Failure == "" && f.s.ctx.Err() == nil {
		stats.Failure = fmt.Sprintf("store %d: %v", store, err)
	}
}

func (f *fileSelector) hasFailed(store uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Contains(f.failed, store)
}

func (f *fileSelector) ask(store uint64, req *coprocessor.Request, rows *executor.Holdback) (*coprocessor.Response, error) {
	st, err := f.s.client.Store(f.s.ctx, store)
	if err != nil {
		return nil, err
	}
	scanner, ok := st.(Store)
	if !ok {
		return nil, fmt.Errorf("%T reads no files", st)
	}
	return scanner.ScanFiles(f.s.ctx, req, f.s.req.Given, func(b executor.Batch) error {
		if !rows.Add(b) {
			return errNoRoom
		}
		return nil
	})
}

// fileRequest waits until the resource group allows another request, and returns that for a part.
func (s *selector) fileRequest(part FilePart) (*coprocessor.Request, error) {
	req := &coprocessor.Request{Tp: dag.RequestFiles, StartTs: s.req.TS, Context: new(kvrpcpb.Context)}
	if g := s.req.Governor; g != nil {
		if err := g.Admit(s.ctx); err != nil {
			return nil, err
		}
		req.Context.ResourceControlContext = g.Control()
	}
	var err error
	req.Data, err = part.Request(s.data)
	return req, err
}

// finishPart is finish for a part that a store has completed.
func (s *selector) finishPart(part FilePart, store uint64, resp *coprocessor.Response) error {
	if len(resp.BatchResponses) != 1 {
		return fmt.Errorf("store %d has not reported on its scan of files", store)
	}
	s.recordShare(store, resp)
	return errors.Join(part.Account(resp.BatchResponses[0].Data), s.finish(resp))
}

func (f *fileSelector) Fields() []*tipb.FieldType { return f.s.req.Fields }

// Lasting implements executor.Lasting.
func (f *fileSelector) Lasting() bool {
	_, held := f.current.(*executor.Holdback)
	return held
}

func (f *fileSelector) Next(ctx context.Context) (executor.Batch, error) {
	for {
		if f.current == nil {
			if err := f.openPart(ctx); err != nil {
				return executor.Batch{}, err
			}
		}
		b, err := f.current.Next(ctx)
		if !errors.Is(err, io.EOF) {
			return b, err
		}
		if err, f.current = f.current.Close(), nil; err != nil {
			return executor.Batch{}, err
		}
	}
}

// openPart waits for the next part. It returns io.EOF after the last.
func (f *fileSelector) openPart(ctx context.Context) (err error) {
	if len(f.started) == 0 {
		return io.EOF
	}
	r, part := f.started[0], f.next
	select {
	case <-r.done:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if r.err != nil {
		return r.err
	}
	f.started, f.next = f.started[1:], part+1
	if f.startParts(); r.rows != nil {
		f.current = r.rows
		return nil
	}
	f.current, err = f.local(part)
	return err
}

func (f *fileSelector) Close() (err error) {
	f.s.cancel()
	f.s.done.Wait()
	for _, r := range f.started {
		if r.rows != nil {
			err = errors.Join(err, r.rows.Close())
		}
	}
	if f.current != nil {
		err = errors.Join(err, f.current.Close())
	}
	return err
}

// ScanFiles has the stores of the exchange run req over parts of files, and send the rows to a destination. It does not wait for
// them. If a part fails, so does the exchange.
func (x *Exchange) ScanFiles(req *Request, parts []FilePart, to *Destination) error {
	s, err := x.newSelector(req, to)
	if err != nil {
		return err
	}
	stores := slices.CompactFunc(slices.Clone(x.layout), func(a, b taskStore) bool { return a.id == b.id })
	x.feed(to, func() error {
		var senders sync.WaitGroup
		for first := range min(partsPerStore*len(stores), len(parts)) {
			senders.Go(func() {
				for i := first; i < len(parts); i += partsPerStore * len(stores) {
					if x.guard(func() error { return s.sendPart(parts[i], stores[i%len(stores)]) }) != nil {
						return
					}
				}
			})
		}
		senders.Wait()
		return context.Cause(x.ctx)
	})
	return nil
}

func (s *selector) sendPart(part FilePart, store taskStore) error {
	req, err := s.fileRequest(part)
	if err != nil {
		return err
	}
	resp, err := store.client.RunSender(s.ctx, req, s.req.Given, s.to.takeKeys)
	switch {
	case err != nil:
		return fmt.Errorf("scan of files on store %d: %w", store.id, err)
	case resp.OtherError != "" || resp.RegionError != nil:
		return fmt.Errorf("scan of files on store %d: %s%s", store.id, resp.OtherError, resp.RegionError.GetMessage())
	}
	return s.finishPart(part, store.id, resp)
}
