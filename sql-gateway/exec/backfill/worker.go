package backfill

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sort"
	"sync"

	"google.golang.org/grpc"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
)

// worker is a store's share of one attempt to copy a part or to verify a job. Each scan has a Copier of its own, so calls may be
// concurrent.
type worker struct {
	server     *server
	name       string
	conversion *conversion
	space      dml.SortSpace
	peers      map[uint64]grpc.ClientConnInterface
	ctx        context.Context // ends with the worker
	calls      sync.WaitGroup

	mu   sync.Mutex  // guards part
	part *sortedPart // has the keys that this store owns
}

func (s *server) newWorker(ctx context.Context, name string, v *conversion) (*worker, error) {
	w := &worker{server: s, name: name, conversion: v, ctx: ctx}
	w.space = dml.SortSpace{Memory: s.Space.Memory.Query(v.MemoryLimit), Spill: s.Space.Spill}
	c, err := v.newCopier(ctx, s.Client, w.space)
	if err != nil {
		return nil, refusal{err}
	}
	w.part = c.newPart()
	w.peers, err = s.connect(ctx)
	return w, err
}

func (w *worker) run(ctx context.Context, r *request, payload []byte) (reply, error) {
	switch r.Op {
	case opSort:
		return reply{}, w.sort(payload)
	case opIngest:
		return w.ingest(ctx, r.Kind, r.TS)
	case opEncode, opDigestRows, opDigestKeys:
		return w.scan(ctx, r)
	}
	return reply{}, fmt.Errorf("unknown operation %q", r.Op)
}

// scan runs an operation that reads ranges, in one of the store's slots.
func (w *worker) scan(ctx context.Context, r *request) (reply, error) {
	if err := w.server.slots.Acquire(ctx, 1); err != nil {
		return reply{}, err
	}
	defer w.server.slots.Release(1)
	c, err := w.conversion.newCopier(ctx, w.server.Client, w.space)
	if err != nil {
		return reply{}, err
	}
	if r.Op == opEncode {
		return w.encode(ctx, c, r)
	}
	sum, read := digests{}, c.check.readRows
	if c.check.want, c.check.found = sum, sum; r.Op == opDigestKeys {
		read = c.check.readWritten
	}
	err = read(ctx, r.Ranges, r.TS)
	return reply{Digests: sum}, err
}

// errWarning stops a worker, because warnings name rows by their numbers, which only a scan of all rows in order knows.
var errWarning = refusal{errors.New("a row causes a warning")}

func (w *worker) encode(ctx context.Context, c *Copier, r *request) (reply, error) {
	out, err := w.newShuffle(r.Routes, c.rows.kinds())
	if err != nil {
		return reply{}, err
	}
	it := c.scan(ctx, r.Ranges, c.job.AsOf)
	defer it.Close()
	answer, warnings := reply{Counts: map[int64]int64{}}, c.env.WarningCount()
	for {
		b, err := c.read(ctx, it, sortRows, 0)
		if err != nil {
			return reply{}, err
		}
		if c.env.WarningCount() != warnings {
			return reply{}, errWarning
		}
		answer.Rows += int64(len(b.entries))
		c.countRows(b.entries, answer.Counts)
		for _, entries := range b.entries {
			for i, x := range entries {
				out.add(c.rows.kindAt(i), x)
			}
		}
		c.rows.new.ResetBuffer()
		if err := out.flush(ctx, b.last); err != nil || b.last {
			return answer, err
		}
	}
}

func (w *worker) sort(payload []byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return eachEntry(payload, w.part.c.rows.kinds(), w.part.sort)
}

func (w *worker) ingest(ctx context.Context, kind int, ts uint64) (reply, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if kind < 0 || ts == 0 {
		return reply{}, errors.New("an ingestion needs a kind of keys and a timestamp")
	}
	if kind >= len(w.part.sorters) {
		return reply{}, nil
	}
	err := w.part.c.ingest(ctx, w.part.sorters[kind], ts)
	if e, ok := errors.AsType[*value.Error](err); ok && e.Code == value.CodeDupEntry {
		return reply{Duplicate: []byte(e.Message)}, nil
	}
	return reply{}, err
}

// shuffleBytes is the size from which the entries for a store are sent.
const shuffleBytes = 256 << 10

// shuffle sends the entries of one scan to their owners.
type shuffle struct {
	w       *worker
	routes  []route
	buffers map[uint64]*[]byte // by store
}

func (w *worker) newShuffle(routes []route, kinds int) (*shuffle, error) {
	s := &shuffle{w: w, routes: routes, buffers: make(map[uint64]*[]byte)}
	if len(routes) != kinds {
		return nil, fmt.Errorf("%d routes for %d kinds of keys", len(routes), kinds)
	}
	for _, r := range routes {
		if len(r.Owners) != len(r.Bounds)+1 {
			return nil, fmt.Errorf("%d owners for %d bounds", len(r.Owners), len(r.Bounds))
		}
		for _, id := range r.Owners {
			if w.peers[id] == nil {
				return nil, fmt.Errorf("store %d is not up", id)
			}
			s.buffers[id] = new([]byte)
		}
	}
	return s, nil
}

func (s *shuffle) add(kind int, x dml.Entry) {
	r := &s.routes[kind]
	i := sort.Search(len(r.Bounds), func(i int) bool { return bytes.Compare(x.Key, r.Bounds[i]) < 0 })
	buf := s.buffers[r.Owners[i]]
	*buf = appendEntry(*buf, kind, x)
}

// flush sends the full buffers, or all. It waits until their owners have added the entries to their sorters.
func (s *shuffle) flush(ctx context.Context, all bool) (err error) {
	for id, buf := range s.buffers {
		switch {
		case len(*buf) == 0 || len(*buf) < shuffleBytes && !all:
			continue
		case id == s.w.server.StoreID:
			err = s.w.sort(*buf)
		default:
			_, err = call(ctx, s.w.peers[id], request{Op: opSort, Worker: s.w.name}, *buf)
		}
		if err != nil {
			return fmt.Errorf("send keys to store %d: %w", id, err)
		}
		*buf = (*buf)[:0]
	}
	return nil
}
