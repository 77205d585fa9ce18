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

// A large file is loaded in parts, on all cores: each part is a chunk of records, whose rows a loader of its own makes, while the statement's
// goroutine writes the rows of the parts before it.
//
//	read ──► text of a part ──► make (several at a time) ──► rows and their keys ──► write, in the order of the file
type loadPart struct {
	*loader
	text     []byte // of the records; rows refer to it
	warnings *expr.Warnings
	rowID    int64 // hidden row id of the first row
	encodes  bool
	passes   bool             // rows are wanted no more once they are encoded: all use the same memory
	encoding bool             // of the part at hand: all rows have the numbers that they need
	keys     []dml.EncodedRow // of the rows, if encoding
	end      error            // of the file, behind the part
	made     chan struct{}
	err      error // once it is made
	panicked any
}

// loadPartsMost bounds the parts that are under way, whatever the number of cores.
const loadPartsMost = 32

// divisible reports whether rows can be made without those before them.
func (l *loader) divisible() bool {
	return l.scan.byLine && !l.text.decoded && l.assign.independent() && !l.table.HasExpressions && !l.table.HasTriggers &&
		(runtime.GOMAXPROCS(0) > 1 || len(l.assign.group.inputs) > 0)
}

// newPart makes room for a part. env and stmt are the statement's own.
func (l *loader) newPart(ctx context.Context, env *dml.Env, stmt *ast.LoadDataStmt) (*loadPart, error) {
	p := &loadPart{warnings: &expr.Warnings{}}
	if w := env.Plan.Expr.Warnings; w != nil {
		p.warnings.Limit = w.Limit
	}
	own := env.Fork(p.warnings)
	own.Txn = l.env.Txn
	var err error
	if p.loader, err = newLoader(ctx, own, stmt, strings.NewReader("")); err != nil {
		return nil, err
	}
	p.assign.group.begin(p.into, len(p.table.Fields))
	p.encodes = !l.table.HasPartitions && !l.table.HasForeignKeys && !l.table.HasPostings
	return p, nil
}

// runParts loads the rest of the file.
func (l *loader) runParts(ctx context.Context, env *dml.Env, stmt *ast.LoadDataStmt) error {
	n := min(2*runtime.GOMAXPROCS(0), loadPartsMost)
	free, parts, stop := make(chan *loadPart, n), make(chan *loadPart, n), make(chan struct{})
	for range n {
		p, err := l.newPart(ctx, env, stmt)
		if err != nil {
			return err
		}
		free <- p
	}
	var staged atomic.Bool
	go l.readParts(ctx, free, parts, stop, &staged)
	defer func() { // nothing is left that reads the file
		close(stop)
		for p := range parts {
			<-p.made
		}
	}()
	for p := range parts {
		<-p.made
		if p.panicked != nil {
			panic(p.panicked)
		}
		l.env.Plan.Expr.Warnings.Merge(p.warnings)
		if p.err != nil {
			return p.err
		}
		if err := l.write(ctx, p.rows, p.keys, false); err != nil {
			return err
		}
		if l.staged != nil { // which has copied all rows so far
			p.table.ResetBuffer()
			staged.Store(true)
		}
		free <- p
	}
	return l.flush(ctx, true)
}

// readParts cuts the file into parts and has them made, until the file ends or stop is closed. staged tells that rows go to a stage from now on.
func (l *loader) readParts(ctx context.Context, free <-chan *loadPart, parts chan<- *loadPart, stop <-chan struct{}, staged *atomic.Bool) {
	defer close(parts)
	for seen, more := l.seen, true; more; {
		var p *loadPart
		select {
		case <-stop:
			return
		case p = <-free:
		}
		p.made, p.passes = make(chan struct{}), p.encodes && !l.table.HasAutoIncrement && staged.Load()
		p.guard(func() error {
			records := 0
			p.text, records, p.end = l.scan.cut(p.text[:0], dml.ChunkRows)
			p.seen, more = seen, p.end == nil
			seen += uint64(records)
			var err error
			p.rowID, err = l.table.AllocRowIDs(ctx, records)
			return err
		})
		more = more && p.err == nil && p.panicked == nil
		parts <- p
		go p.make()
	}
}

// guard runs a step in the background. What goes wrong is for the statement's goroutine.
func (p *loadPart) guard(step func() error) {
	defer func() { p.panicked = recover() }()
	p.err = step()
}

// make makes the rows, and encodes them.
func (p *loadPart) make() {
	defer close(p.made)
	if p.err != nil || p.panicked != nil {
		return
	}
	p.warnings.List, p.warnings.Count = nil, 0
	p.rows, p.slab, p.keys = p.rows[:0], p.slab[:0], p.keys[:0]
	p.scan.open(p.text)
	p.guard(func() error {
		if err := p.convert(); err != nil {
			return err
		}
		if !errors.Is(p.end, io.EOF) {
			return p.end
		}
		return nil
	})
}

func (p *loadPart) convert() error {
	group := &p.assign.group
	p.encoding, group.stays = p.encodes, !p.passes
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

// addGroup makes the rows of the records that have gathered.
func (p *loadPart) addGroup() error {
	if len(p.assign.group.ends) == 0 {
		return nil
	}
	p.assign.compute(p.warnings)
	return p.assign.group.each(p.add)
}

// add makes a row, and encodes it.
func (p *loadPart) add(fields []loadField) error {
	if p.passes {
		p.slab = p.slab[:0]
	}
	if err := p.record(fields); err != nil {
		return err
	}
	i := len(p.rows) - 1
	if p.encoding && p.table.NeedsAutoIncrement(p.rows[i]) {
		p.encoding, p.keys = false, p.keys[:0] // once the rows have their numbers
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
