package executor

import (
	"context"
	"io"
	"sync"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/internal/invariants"
)

// VaryingID is the executor_id of the executors that differ between the requests of a DAG with FlagRepeated, because they contain
// parameters. Their operators are built for each request.
const VaryingID = "?"

// DAGPool keeps the operators of a repeated DAG between its runs: its row scans, and the chain of operators at its root. The trees
// of those runs must have the same shape and the same leaves, and differ only in the executors that have VaryingID. It is safe for
// concurrent use. A nil pool keeps nothing.
type DAGPool struct {
	pipelines *PipelinePool // with one input; may be nil
	scans     map[*tipb.Executor]*sync.Pool
}

// NewDAGPool returns a pool for the tree of root, which must not be modified afterwards.
func NewDAGPool(root *tipb.Executor) *DAGPool {
	pool := &DAGPool{pipelines: NewPipelinePool(root), scans: map[*tipb.Executor]*sync.Pool{}}
	if p := pool.pipelines; p != nil && len(p.inputs) > 1 {
		pool.pipelines = nil
	}
	for _, e := range PostOrder(root) {
		if e.TblScan != nil && !IsKeyValueScan(e) || e.IdxScan != nil {
			pool.scans[e] = new(sync.Pool)
		}
	}
	return pool
}

// Build is BuildOutput. The result is a *Pipeline if its operators return to the pool.
func (pool *DAGPool) Build(
	root *tipb.Executor, offsets []uint32, leaf func(*tipb.Executor) (Operator, error), env *Env,
) (Operator, error) {
	if pool == nil || pool.pipelines == nil || env.Stats != nil {
		return BuildOutput(root, offsets, leaf, env)
	}
	for e := pool.pipelines.root; e != pool.pipelines.inputs[0]; e = Children(e)[0] {
		root = Children(root)[0]
	}
	in, err := Build(root, leaf, env)
	if err != nil {
		return nil, err
	}
	return pool.pipelines.Start(env, in)
}

// Scan returns the operator of the scan e over kv. It calls build unless an earlier run has left one.
func (pool *DAGPool) Scan(
	e *tipb.Executor, kv KVIterator, x *expr.Context, build func(*tipb.Executor, KVIterator, *expr.Context) (ResumableScan, error),
) (ResumableScan, error) {
	if pool == nil || pool.scans[e] == nil {
		return build(e, kv, x)
	}
	idle := pool.scans[e]
	if s, ok := idle.Get().(*scan); ok && s.settings == x.Settings() {
		s.reset(kv)
		s.buffers = x.Buffers
		return &pooledScan{s, idle}, nil
	}
	op, err := build(e, kv, x)
	if s, ok := op.(*scan); ok {
		s.settings = x.Settings()
		return &pooledScan{s, idle}, nil
	}
	return op, err
}

// pooledScan is one use of a scan. After Close it has no rows, because another run may have the scan.
type pooledScan struct {
	*scan
	idle *sync.Pool // nil after Close
}

func (s *pooledScan) Next(ctx context.Context) (Batch, error) { return NextLoaded(ctx, s) }

func (s *pooledScan) NextRows(ctx context.Context) (Batch, error) {
	if s.idle == nil {
		return Batch{}, io.EOF
	}
	return s.scan.NextRows(ctx)
}

func (s *pooledScan) Close() error {
	idle := s.idle
	if idle == nil {
		return nil
	}
	s.idle, s.kv, s.buffers = nil, nil, nil
	err := s.scan.Close()
	var size int64
	for _, b := range s.out {
		if size += b.Bytes(); invariants.Enabled { // expose a reader that keeps a batch beyond Close
			clear(b.I64)
			clear(b.U64)
			clear(b.Data)
		}
	}
	if size <= pipelineBytesMax {
		idle.Put(s.scan)
	}
	return err
}
