package session

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/exec/filetable"
	"github.com/scree-db/scree/sql-gateway/files/filescan"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// The types of a text file are first guessed from a sample. If a later row contradicts them, the attempt is undone, and the next
// has the types of all rows. A result that depends on a guess is therefore held back until it is complete.

// fileTypes has what the attempts of a statement have learned about the types of its files.
type fileTypes struct {
	filescan.Typing
	// shown is set once a recipient has got rows, so that the statement cannot run again.
	shown bool
}

func (m *measurement) fileTypes() *fileTypes {
	if m.files == nil {
		m.files = new(fileTypes)
	}
	return m.files
}

// statementFiles gives the planner access to the files of table functions.
type statementFiles struct{ e *execution }

// Describe implements bind.Files.
func (f statementFiles) Describe(function string, patterns []string, options []filescan.Option) (*schema.Table, error) {
	if e := f.e; e.files == nil {
		warn := func(message string) { e.expr.Warnings.Add(value.Errorf(mysql.ErrUnknown, "%s", message)) }
		typing := &e.m.fileTypes().Typing
		typing.Whole = typing.Whole || e.imports != nil // it may commit rows before it has read all
		e.files = &filetable.Finder{Context: e.ctx, Access: e.s.gw.Files, Memory: e.env.Memory, Warn: warn, Typing: typing}
	}
	return f.e.files.Describe(function, patterns, options)
}

// retypesFiles reports whether a wrong guess has ended this attempt with err, and another can follow. If so, it prepares that.
// A procedure is never repeated: its own statements are.
func (e *execution) retypesFiles(err error) bool {
	_, calls := e.node.(*ast.CallStmt)
	return e.m.files != nil && !e.m.files.shown && !calls && e.m.files.Correct(err)
}

// storedFiles is the statementFiles from which CREATE TABLE ... SELECT takes its columns. They get types that suit a table, and
// text has the table's default collation.
type storedFiles struct {
	statementFiles
	stmt *ast.CreateTableStmt
}

// Describe implements bind.Files.
func (f storedFiles) Describe(function string, patterns []string, options []filescan.Option) (*schema.Table, error) {
	epoch := time.Unix(0, 0).In(f.e.s.location)
	_, offset := epoch.Zone()
	_, change := epoch.ZoneBounds()
	typing := f.e.m.fileTypes()
	typing.Stored, typing.InUTC = true, offset == 0 && change.IsZero()
	t, err := f.statementFiles.Describe(function, patterns, options)
	if err == nil {
		t.Files.Collation, err = f.newTableCollation()
	}
	return t, err
}

// newTableCollation returns the default of the table, or 0 if that has another character set than files.
func (f storedFiles) newTableCollation() (int32, error) {
	db, err := f.e.s.gw.Catalog.Current().Database(f.stmt.Table.Schema.O)
	if err != nil {
		return 0, err
	}
	named := make(map[ast.TableOptionType]string)
	for _, o := range f.stmt.Options {
		named[o.Tp] = o.StrValue
	}
	set, collation, err := schema.ResolveCharset(named[ast.TableOptionCharset], named[ast.TableOptionCollate], db.Charset, db.Collate)
	if err != nil || set != schema.DefaultCharset {
		return 0, err
	}
	return schema.CollationID(collation)
}

// heldBytesMax bounds the part of a result that is held back. A wrong guess after it is an error.
const heldBytesMax = 256 << 20

// holdBack reads the rows of a result that depends on guessed types, before its recipient gets any.
func (e *execution) holdBack(res *result) error {
	if e.files == nil || e.exports != nil || e.returning != nil { // these publish nothing before the end
		return nil
	} else if !e.files.Guessed {
		e.m.files.shown = true
		return nil
	}
	pool := &executor.HoldbackPool{Memory: e.env.Memory, Dir: e.env.Spill}
	rows := &heldRows{Operator: res.rows, held: pool.NewHoldback(res.rows.Fields(), heldBytesMax)}
	for room := true; room && !rows.complete; {
		b, err := res.rows.Next(e.ctx)
		if rows.complete = errors.Is(err, io.EOF); err == nil {
			room = rows.held.Add(column.Compact(b))
		} else if !rows.complete {
			return errors.Join(err, rows.Close())
		}
	}
	res.rows, e.m.files.shown = rows, true
	return nil
}

// heldRows returns the rows that were held back, and then the others of its operator.
type heldRows struct {
	executor.Operator
	held     *executor.Holdback
	complete bool // the operator has no others
}

func (r *heldRows) Next(ctx context.Context) (executor.Batch, error) {
	b, err := r.held.Next(ctx)
	if errors.Is(err, io.EOF) && !r.complete {
		return r.Operator.Next(ctx)
	}
	return b, err
}

func (r *heldRows) Close() error { return errors.Join(r.held.Close(), r.Operator.Close()) }
