package load

import (
	"context"
	"errors"
	"io"
	"runtime"
	"strings"
	"sync/atomic"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
)

// loadPart is one chunk of records of a large file, with its own loader. Parts are converted to rows on all cores, while the
// statement's goroutine writes the rows of earlier parts.
//
//	read ──► text of a part ──► build (in parallel) ──► rows and their keys ──► write, in file order
//
// One goroutine owns a part at a time. readParts takes it from the free list and passes it to a goroutine that runs build. Once
// built is closed, it belongs to the statement's goroutine, which writes it and returns it to the free list.
type loadPart struct {
	*loader
	text      []byte // the raw records; rows alias it
	warnings  *expr.Warnings
	rowID     int64 // hidden row id of the first row
	canEncode bool
	reuseRow  bool             // rows are not needed once encoded, so they all share one buffer
	encoding  bool             // still encoding this chunk: no row so far needs an AUTO_INCREMENT value
	keys      []dml.EncodedRow // the encoded rows, if encoding is set
	readErr   error            // the error that follows the part's text: io.EOF, a read error, or nil
	built     chan struct{}
	err       error // valid once built is closed, like panicked
	panicked  any
}

// maxPartsInFlight bounds the number of parts, regardless of the number of cores.
const maxPartsInFlight = 32

// canLoadInParts reports whether rows can be built independently of earlier rows, and whether doing so pays off. Long
// records are loaded one by one.
func (l *loader) canLoadInParts() bool {
	return l.scan.byLine && !l.text.decoded && l.assign.independent() && !l.table.HasExpressions && !l.table.HasTriggers &&
		(runtime.GOMAXPROCS(0) > 1 || len(l.assign.group.inputs) > 0) && cap(l.scan.buf) <= longRecord
}

// newPart allocates a reusable part. env and stmt are the originals, before newLoader adapted them.
func (l *loader) newPart(ctx context.Context, env *dml.Env, stmt *ast.LoadDataStmt) (*loadPart, error) {
	p := &loadPart{warnings: &expr.Warnings{}}
	if w := env.Plan.Expr.Warnings; w != nil {
		p.warnings.Limit = w.Limit
	}
	own := env.Fork(p.warnings)
	own.Txn = l.env.Txn
	var err error
	text := l.text
	text.Reader = strings.NewReader("")
	if p.loader, err = newLoader(ctx, own, stmt, func() (loadText, error) { return text, nil }); err != nil {
		return nil, err
	}
	p.assign.group.bindFields(p.into, len(p.table.Fields), p.assign.varType)
	p.canEncode = !l.table.HasPartitions && !l.table.HasForeignKeys && !l.table.HasPostings
	return p, nil
}

// runParts loads the rest of the file in parts.
func (l *loader) runParts(ctx context.Context, env *dml.Env, stmt *ast.LoadDataStmt) error {
	n := min(2*runtime.GOMAXPROCS(0), maxPartsInFlight)
	free, parts, stop := make(chan *loadPart, n), make(chan *loadPart, n), make(chan struct{})
	for range n {
		p, err := l.newPart(ctx, env, stmt)
		if err != nil {
			return err
		}
		p.scan.held.Account = l.scan.held.Account
		defer p.scan.held.Release()
		free <- p
	}
	var staged atomic.Bool
	go l.readParts(ctx, free, parts, stop, &staged)
	defer func() { // wait until no goroutine reads the file
		close(stop)
		for p := range parts {
			<-p.built
		}
	}()
	for p := range parts {
		<-p.built
		if p.panicked != nil {
			panic(p.panicked)
		}
		l.env.Plan.Expr.Warnings.Merge(p.warnings)
		if p.err != nil {
			return p.err
		}
		if err := l.writePart(ctx, p); err != nil {
			return err
		}
		if l.staged != nil { // the stage has copied all rows so far
			p.table.ResetBuffer()
			staged.Store(true)
		}
		free <- p
	}
	return l.flush(ctx, true)
}

// writePart writes the rows of a part that has been built.
func (l *loader) writePart(ctx context.Context, p *loadPart) error {
	if len(p.rows) > 0 {
		p.assign.publish(l.env.Plan.Expr.Session)
	}
	return l.write(ctx, p.rows, p.keys, false)
}

// readParts splits the file into parts and starts building each, until the file ends or stop is closed. staged is set once rows go
// to a stage.
func (l *loader) readParts(
	ctx context.Context, free <-chan *loadPart, parts chan<- *loadPart, stop <-chan struct{}, staged *atomic.Bool,
) {
	defer close(parts)
	for seen, more := l.seen, true; more; {
		var p *loadPart
		select {
		case <-stop:
			return
		case p = <-free:
		}
		p.built, p.reuseRow = make(chan struct{}), p.canEncode && !l.table.HasAutoIncrement && staged.Load()
		p.capture(func() error {
			records := 0
			p.text, records, p.readErr = l.scan.cut(p.text[:0], dml.ChunkRows)
			if len(p.text) > 2*chunkBytes {
				if err := p.scan.cover(len(p.text)); err != nil {
					return err
				}
			}
			p.seen, more = seen, p.readErr == nil
			seen += uint64(records)
			var err error
			p.rowID, err = l.table.AllocRowIDs(ctx, records)
			return err
		})
		more = more && p.err == nil && p.panicked == nil
		parts <- p
		go p.build()
	}
}

// capture runs step, and saves its error or panic for the statement's goroutine.
func (p *loadPart) capture(step func() error) {
	defer func() { p.panicked = recover() }()
	p.err = step()
}

// build converts the part's records to rows, and encodes them if possible.
func (p *loadPart) build() {
	defer close(p.built)
	if p.err != nil || p.panicked != nil {
		return
	}
	p.capture(func() error {
		if err := p.convert(); err != nil {
			return err
		}
		if !errors.Is(p.readErr, io.EOF) {
			return p.readErr
		}
		return nil
	})
}

func (p *loadPart) convert() error {
	p.warnings.List, p.warnings.Count = nil, 0
	p.rows, p.slab, p.keys = p.rows[:0], p.slab[:0], p.keys[:0]
	p.scan.open(p.text)
	group := &p.assign.group
	p.encoding, group.rowsRetained = p.canEncode, !p.reuseRow
	for {
		fields, err := p.scan.next()
		if errors.Is(err, io.EOF) {
			return p.addGroup()
		}
		switch {
		case err != nil:
			return err
		case len(group.inputs) == 0:
			err = p.add(fields)
		case group.add(fields):
			err = p.addGroup()
		}
		if err != nil {
			return err
		}
	}
}

// addGroup builds the rows of the buffered records.
func (p *loadPart) addGroup() error {
	if len(p.assign.group.ends) == 0 {
		return nil
	}
	p.assign.precompute(p.warnings)
	return p.assign.group.drain(p.add)
}

// add builds the row of one record, and encodes it if possible.
func (p *loadPart) add(fields []loadField) error {
	if p.reuseRow {
		p.slab = p.slab[:0]
	}
	if err := p.record(fields); err != nil {
		return err
	}
	i := len(p.rows) - 1
	if p.encoding && p.table.NeedsAutoIncrement(p.rows[i]) {
		p.encoding, p.keys = false, p.keys[:0] // the inserter encodes the rows after it has generated the values
	}
	if !p.encoding {
		return nil
	}
	e, err := p.table.Encode(p.rows[i], p.rowID+int64(i))
	if err != nil {
		return err
	}
	p.keys = append(p.keys, e)
	return nil
}
