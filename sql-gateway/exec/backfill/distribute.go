package backfill

import (
	"bytes"
	"context"
	"errors"
	"math"
	"slices"
	"sync"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/storage/kvclient"
)

// The stores that have replicas of a large part copy it together. The gateway handles no rows but a sample:
//
//	sample    estimate the part's end, and divide each kind of keys into one range for each store
//	split     for the job's first part, make a region of each large range and scatter these
//	encode    stores scan and encode the rows, and send each key to the owner of its range, which sorts it
//	announce  as in sorted.go
//	ingest    each owner merges its keys, checks them for duplicates and ingests them; one kind after another
//
// Equal keys have the same owner, so it finds all duplicates. The first comparison is divided too, because digests can be added.
//
// Each owner has keys from all stores, so any failure discards the whole attempt. The next one uses the stores that respond then,
// and the last one is the gateway's. A job therefore fails only with a duplicate key or with an error that its gateway has had.
// That also gives conversion errors and warnings their row numbers.

const (
	// samplesMin is the number of sampled rows from which the stores are used.
	samplesMin = 32
	// storeAttempts is how often a step runs in the stores before the gateway takes over.
	storeAttempts = 3
	// splitBytesMin is the size from which an owner's range gets a region.
	splitBytesMin = 4 << 20
)

// distribution is the state of a Copier between its steps in the stores.
type distribution struct {
	// rowCuts and keyCuts divide the rows and the written keys of all samples into tasks.
	rowCuts, keyCuts [][]byte
	scattered        bool
	// refused is set once the stores have refused a part. The gateway then copies the remaining ones too.
	refused bool
}

func (d *distribution) remember(s *sample) {
	d.rowCuts = append(d.rowCuts, s.cuts...)
	for _, keys := range s.keys {
		for i := keyTaskSamples; i < len(keys); i += keyTaskSamples {
			d.keyCuts = append(d.keyCuts, keys[i].key)
		}
	}
	slices.SortFunc(d.rowCuts, bytes.Compare)
	slices.SortFunc(d.keyCuts, bytes.Compare)
}

// canDistribute reports whether stores can convert the job's rows, and have more cores for it than the gateway uses.
func (c *Copier) canDistribute(ctx context.Context) bool {
	if c.Stores == nil || c.needsSession() || !c.client.Features().IsFinalized() {
		return false
	}
	_, remote := c.client.ExchangeStores(ctx)
	return remote || c.Stores.UseLocal
}

// inStores calls step with workers in the given stores, again if one of them fails. It returns a *storeError if the gateway must do
// the step.
func (c *Copier) inStores(ctx context.Context, stores []uint64, step func(workerSet) error) error {
	for attempt := 1; ; attempt++ {
		workers, err := c.openWorkers(ctx, stores)
		if err == nil {
			err = step(workers)
		}
		workers.close()
		failed, ok := errors.AsType[*storeError](err)
		switch {
		case !ok:
			return err
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case failed.isPermanent() || attempt == storeAttempts:
			c.Stores.Logger.Info("DDL job continues in the gateway", "job", c.job.ID, "reason", failed.Error())
			return failed
		}
		c.Stores.Logger.Warn("step of a DDL job failed in the stores; retrying", "job", c.job.ID, "err", failed)
	}
}

// copyInStores is copySorted in the stores. It returns false without an error if the gateway must copy the part.
func (c *Copier) copyInStores(ctx context.Context, batches int) (done bool, err error) {
	if c.spread.refused || !c.canDistribute(ctx) {
		return false, nil
	}
	var end []byte
	rows := batches * copyRows
	if c.job.Ingest != nil {
		end, rows = c.job.Ingest.End, math.MaxInt
	}
	s, err := c.sample(ctx, clip(c.sourceRanges(), c.job.Position, end), rows)
	if err != nil || s.invalid || s.rows < samplesMin {
		return false, err
	}
	if end == nil {
		end = s.end
	}
	ranges := clip(c.sourceRanges(), c.job.Position, end)
	tasks, stores, err := c.divide(ctx, ranges, s.cuts)
	if err != nil {
		return false, err
	}
	c.spread.remember(s)
	err = c.inStores(ctx, stores, func(workers workerSet) error {
		p := c.newPart()
		p.end, p.last = ranges[len(ranges)-1].End, end == nil
		return p.copyIn(ctx, workers, tasks, c.routes(ctx, s, workers))
	})
	if failed, ok := errors.AsType[*storeError](err); ok {
		c.spread.refused = failed.isPermanent()
		return false, nil
	}
	return err == nil, err
}

// copyIn has workers encode, sort and ingest the part.
func (p *sortedPart) copyIn(ctx context.Context, workers workerSet, tasks []scanTask, routes []route) error {
	err := workers.scan(ctx, tasks, request{Op: opEncode, Routes: routes}, func(r reply) error {
		p.rows += r.Rows
		for id, n := range r.Counts {
			p.counts[id] += n
		}
		return p.reportProgress(ctx)
	})
	if err != nil {
		return err
	}
	return p.write(ctx, func(ts uint64) error {
		for kind, r := range routes {
			if err := workers.ingest(ctx, r.Owners, request{Op: opIngest, Kind: kind, TS: ts}); err != nil {
				return err
			}
		}
		p.c.rows.conv.Row += int(p.rows)
		return nil
	})
}

// ingest sends r to the owners of ascending ranges, and returns the error of the first one that has any. As in the gateway, a
// duplicate is therefore the least one. A failure cancels only the later owners.
func (s workerSet) ingest(ctx context.Context, owners []uint64, r request) error {
	errs := make([]error, len(owners))
	var running sync.WaitGroup
	for i, id := range owners {
		own, w := ctx, s[slices.IndexFunc(s, func(w *remoteWorker) bool { return w.store == id })]
		later, cancelLater := context.WithCancel(own)
		defer cancelLater()
		ctx = later
		running.Go(func() {
			answer, err := w.call(own, r)
			if err == nil && answer.Duplicate != nil {
				err = &value.Error{Code: value.CodeDupEntry, Message: string(answer.Duplicate)}
			}
			if errs[i] = err; err != nil {
				cancelLater()
			}
		})
	}
	running.Wait()
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// routes divides each kind of keys evenly among workers.
func (c *Copier) routes(ctx context.Context, s *sample, workers workerSet) []route {
	starts := make([][][]byte, len(s.keys))
	var large [][]byte
	for kind, keys := range s.keys {
		var size int
		if starts[kind], size = quantiles(keys, len(workers)); len(workers) > 1 && size >= len(workers)*splitBytesMin {
			large = append(large, starts[kind]...)
		}
	}
	// The regions of later parts have data already, which would have to move.
	if len(large) > 0 && !c.spread.scattered && c.job.Rows <= int64(copyRows) && c.job.Ingest == nil {
		c.spread.scattered = true
		if err := c.scatter(ctx, large); err != nil && ctx.Err() == nil { // this costs only time
			c.Stores.Logger.Warn("cannot spread the new regions of a DDL job over the stores", "job", c.job.ID, "err", err)
		}
	}
	routes := make([]route, len(starts))
	for kind := range routes {
		routes[kind] = c.assign(ctx, starts[kind], workers)
	}
	return routes
}

// scatter makes regions that begin at starts and have only keys of the job, and spreads them over the stores.
func (c *Copier) scatter(ctx context.Context, starts [][]byte) error {
	keys := slices.Clone(starts)
	for _, start := range starts {
		if i := slices.IndexFunc(c.check.written, func(r kvclient.KeyRange) bool { return bytes.Compare(start, r.End) < 0 }); i >= 0 {
			keys = append(keys, c.check.written[i].End)
		}
	}
	if err := c.client.Split(ctx, keys); err != nil {
		return err
	}
	return c.Stores.Cluster.Scatter(ctx, starts)
}

// assign gives each of the ranges that begin at starts to another worker: to that of its leader, if possible.
func (c *Copier) assign(ctx context.Context, starts [][]byte, workers workerSet) route {
	if len(starts) == 0 {
		return route{Owners: []uint64{workers[0].store}}
	}
	r := route{Bounds: starts[1:], Owners: make([]uint64, len(starts))}
	free := slices.Clone(workers)
	for i, start := range starts {
		leader := c.Stores.Cluster.Leader(ctx, start)
		if at := slices.IndexFunc(free, func(w *remoteWorker) bool { return w.store == leader }); at >= 0 {
			r.Owners[i], free = leader, slices.Delete(free, at, at+1)
		}
	}
	for i, id := range r.Owners {
		if id == 0 {
			r.Owners[i], free = free[0].store, free[1:]
		}
	}
	return r
}

// verifyInStores is the first comparison in the stores. It returns false without an error if the gateway must compare.
func (c *Copier) verifyInStores(ctx context.Context) (done bool, err error) {
	if c.job.Rows < int64(samplesMin*sampleStep) || !c.canDistribute(ctx) {
		return false, nil
	}
	v := c.check
	rows, stores, err := c.divide(ctx, c.sourceRanges(), c.spread.rowCuts)
	if err != nil {
		return false, err
	}
	keys, _, err := c.divide(ctx, v.written, c.spread.keyCuts)
	if err != nil {
		return false, err
	}
	err = c.inStores(ctx, stores, func(workers workerSet) error {
		v.want, v.found = digests{}, digests{}
		return v.compare(ctx, workers.digester(opDigestRows, rows, v.want), workers.digester(opDigestKeys, keys, v.found))
	})
	if errors.As(err, new(*storeError)) {
		return false, nil
	}
	return err == nil, err
}

// digester returns a function that adds the digests of tasks as of a timestamp to sum.
func (s workerSet) digester(op string, tasks []scanTask, sum digests) func(context.Context, uint64) error {
	return func(ctx context.Context, ts uint64) error {
		return s.scan(ctx, tasks, request{Op: op, TS: ts}, func(r reply) error {
			for id := range r.Digests {
				sum.of(id).Add(*r.Digests.of(id))
			}
			return nil
		})
	}
}
