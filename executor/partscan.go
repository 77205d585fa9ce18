package executor

import (
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
)

// PartSource is a leaf whose rows come in parts that can be decoded independently, such as the row groups of files. Only the
// statement's goroutine calls it.
type PartSource interface {
	Narrower
	Fields() []*tipb.FieldType
	// NextPart returns the next part in the order of rows, or io.EOF. It may block.
	NextPart(ctx context.Context) (Part, error)
	// Explain returns the error to report for one that has ended the rows. It may block, and returns unknown errors unchanged.
	Explain(ctx context.Context, err error) error
	Close() error
}

// Part is a part of a PartSource that is in memory.
type Part struct {
	// Open is called at most once, on any goroutine. Neither it nor the scan may block.
	Open func() (Scan, error)
	// Bytes is the memory that the part holds until its scan is closed. The receiver charges it.
	Bytes int64
}

// NewPartScan returns the operator of a source with about so many rows. If they are many, the parts are morsels. Either way, the
// operators above it decode only the columns and rows that they need.
func NewPartScan(source PartSource, rows int64, env *Env) Operator {
	if rows < int64(parallelThreshold(env.Expr)) || !env.runsPipelines(optimization.ParallelScan) {
		return &serialParts{PartSource: source, memory: env.Memory}
	}
	return &parallelParts{PartSource: source, env: env}
}

// serialParts reads the parts on the statement's goroutine.
type serialParts struct {
	PartSource
	memory *Memory
	part   Scan // nil between parts
	bytes  int64
	ctx    context.Context // of the last batch
}

// NextRows implements Scan.
func (s *serialParts) NextRows(ctx context.Context) (Batch, error) {
	for s.ctx = ctx; checkpoint(ctx) == nil; {
		if s.part == nil {
			p, err := s.NextPart(ctx)
			if err != nil {
				return Batch{}, err
			}
			if s.part, err = p.Open(); err != nil {
				return Batch{}, err
			}
			s.bytes = p.Bytes
			s.memory.Queue(s.bytes, true)
		}
		if b, err := s.part.NextRows(ctx); !errors.Is(err, io.EOF) {
			return b, s.explain(err)
		}
		if err := s.closePart(); err != nil {
			return Batch{}, err
		}
	}
	return Batch{}, context.Cause(ctx)
}

func (s *serialParts) explain(err error) error {
	if err == nil {
		return nil
	}
	return s.Explain(s.ctx, err)
}

func (s *serialParts) Load(col int, sel []int32) error { return s.explain(s.part.Load(col, sel)) }

func (s *serialParts) LoadEncoded(col int, sel []int32) error {
	return s.explain(s.part.LoadEncoded(col, sel))
}

func (s *serialParts) Next(ctx context.Context) (Batch, error) { return NextLoaded(ctx, s) }

func (s *serialParts) closePart() error {
	part := s.part
	if s.part = nil; part == nil {
		return nil
	}
	s.memory.Dequeue(s.bytes)
	return part.Close()
}

func (s *serialParts) Close() error { return errors.Join(s.closePart(), s.PartSource.Close()) }

// NextLoaded implements Operator.Next for a Scan.
func NextLoaded(ctx context.Context, s Scan) (Batch, error) {
	b, err := s.NextRows(ctx)
	if err != nil {
		return Batch{}, err
	}
	for col := 0; col < len(b.Cols) && err == nil; col++ {
		err = loadPlain(s, b, col)
	}
	return b, err
}

// parallelParts makes a morsel of each part.
type parallelParts struct {
	PartSource
	env     *Env
	out     parallelOutput
	started bool
	err     error // that has ended the source
}

func (p *parallelParts) AcceptMorsels() { p.out.accepted = true }
func (p *parallelParts) Lasting() bool  { return true }

func (p *parallelParts) Next(ctx context.Context) (Batch, error) {
	if !p.started {
		p.started = true
		m := &Morsels{fields: p.Fields(), next: p.nextMorsel, scans: true, explain: p.Explain}
		if err := p.out.start(ctx, m, p.env, optimization.ParallelScan); err != nil {
			return Batch{}, err
		}
	}
	b, err := p.out.next(ctx)
	if errors.Is(err, io.EOF) {
		err = cmp.Or(p.err, err)
	}
	return b, err
}

// nextMorsel keeps an error of the source until the rows before it have been returned.
func (p *parallelParts) nextMorsel(ctx context.Context) (morsel, error) {
	var part Part
	if part, p.err = p.NextPart(ctx); p.err != nil {
		return morsel{}, io.EOF
	}
	return morsel{bytes: part.Bytes, open: func(*Worker) (Operator, error) { return part.Open() }}, nil
}

func (p *parallelParts) Close() error { return errors.Join(p.out.close(), p.PartSource.Close()) }

// morselScan is the leaf of a worker's stages if the morsels are Scans.
type morselScan struct{ *morselReader }

func (morselScan) Lasting() bool { return false }

func (s morselScan) NextRows(ctx context.Context) (Batch, error) {
	return s.endAtEOF(s.op.(Scan).NextRows(ctx))
}

func (s morselScan) Load(col int, sel []int32) error        { return s.op.(Scan).Load(col, sel) }
func (s morselScan) LoadEncoded(col int, sel []int32) error { return s.op.(Scan).LoadEncoded(col, sel) }
