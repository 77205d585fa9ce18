package session

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/load"
	"github.com/scree-db/scree/sql-gateway/exec/serverfiles"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/storage/kvclient"
)

// runLoad runs LOAD DATA. With range locks, a pessimistic transaction runs it like any other change. Otherwise it runs once, and
// COMMIT checks what it writes.
func (c *change) runLoad(stmt *ast.LoadDataStmt) (*dml.Result, error) {
	c.env.CheckNow = c.env.CheckNow || c.txn.Pessimistic
	if len(stmt.ColumnAssignments) > 0 && c.functionsUseTables() {
		c.env.RowByRow, c.env.Flush, c.env.Settle = true, nil, nil
	}
	if c.txn.DeclaresWrites() {
		c.env.Flush, c.env.Settle = nil, nil
	}
	return c.load(stmt)
}

// loadsFromTables reports whether the statement is a LOAD DATA whose triggers, SET clause or removal of parent rows may use
// tables that it has to lock. It then needs one pessimistic transaction, also in autocommit mode.
func (e *execution) loadsFromTables() bool {
	stmt, ok := e.node.(*ast.LoadDataStmt)
	if !ok || e.importing != nil || !e.s.txn.UsesRangeLocks() {
		return false
	}
	if target, err := bind.LoadTarget(e.planContext(), stmt); err == nil { // change reports an error
		replaces := stmt.OnDuplicate == ast.OnDuplicateKeyHandlingReplace
		if t := target.Table; len(t.Triggers) > 0 || replaces && len(t.ReferencedBy) > 0 {
			return true
		}
	}
	return e.setUsesTables(stmt)
}

// setUsesTables reports whether the SET clause of a LOAD DATA may read or change tables.
func (e *execution) setUsesTables(stmt *ast.LoadDataStmt) bool {
	hasSubquery := func(a *ast.Assignment) bool { return bind.HasSubquery(a.Expr) }
	return len(stmt.ColumnAssignments) > 0 && (slices.ContainsFunc(stmt.ColumnAssignments, hasSubquery) || e.functionsUseTables())
}

// load reads the file of LOAD DATA from the client, or without LOCAL from this machine.
func (c *change) load(stmt *ast.LoadDataStmt) (*dml.Result, error) {
	if stmt.FileLocRef != ast.FileLocClient {
		return c.serverFile(stmt)
	}
	if !c.s.gw.Globals.On("local_infile") {
		return nil, mysql.NewErr(mysql.ErrNotAllowedCommand)
	}
	file, err := c.w.LocalFile(stmt.Path)
	if err != nil {
		return nil, err
	}
	res, err := c.loadFile(stmt, clientFile{c.ctx, file})
	if cerr := file.Close(); cerr != nil {
		return nil, cerr // the stream is broken: nothing else matters
	}
	return res, err
}

// serverFile runs LOAD DATA without LOCAL, or IMPORT INTO from files. The gateway reads the files itself.
func (c *change) serverFile(stmt *ast.LoadDataStmt) (res *dml.Result, err error) {
	files, done, err := c.s.gw.Files.Find(c.ctx, stmt.Path)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, done()) }()
	if c.importing != nil {
		for i := range files {
			files[i].Memory = c.execution.env.Memory.Values()
		}
		return c.importing.Load(c.ctx, stmt, files, c.loadFile, c.s.groups.running.Load().Yield)
	}
	if len(files) != 1 {
		return nil, serverfiles.NotFound(stmt.Path)
	}
	in, err := files[0].Open()
	if err != nil {
		return nil, err
	}
	res, err = c.loadFile(stmt, in)
	return res, errors.Join(err, in.Close())
}

func (c *change) loadFile(stmt *ast.LoadDataStmt, file io.Reader) (*dml.Result, error) {
	switch {
	case c.txn.DeclaresWrites():
		return c.loadWithLocks(stmt, file)
	case c.s.txn.UsesRangeLocks():
		return c.loadInBatches(stmt, file)
	}
	return c.loadOnce(stmt, file)
}

func (c *change) loadOnce(stmt *ast.LoadDataStmt, file io.Reader) (*dml.Result, error) {
	opts := load.Options{Staging: c.staging()}
	if c.importing == nil {
		opts.EndBatch = func() error { return c.continueLoad(stmt) }
	}
	return load.Run(c.ctx, c.env, stmt, file, opts)
}

// continueLoad keeps an autocommit load in one transaction where it would otherwise commit a batch. The transaction becomes a bulk
// write if it can, and else spills.
func (c *change) continueLoad(stmt *ast.LoadDataStmt) error {
	if c.cleanup == nil {
		c.cleanup = c.env.Txn.Internal().WatchCleanup()
	}
	if err := c.confirmSkipped(); err != nil {
		return err
	}
	if !c.env.Txn.Bulk() && c.bulkObstacle() == "" && !c.setUsesTables(stmt) {
		c.env.Txn.Internal().ContinueAsBulk()
	}
	return nil
}

// confirmSkipped waits for the transactions that are changing the duplicates which the load has skipped since the last call.
func (c *change) confirmSkipped() error {
	if c.env.Skipped == nil || c.env.Skipped.Empty() {
		return nil
	}
	c.SetWaiting(true)
	defer c.SetWaiting(false)
	return c.s.txn.ConfirmDuplicates(c.ctx, c.env.Txn, c.env.Skipped, record.ExclusiveLock(c.s.vars).Wait)
}

// loadWithLocks keeps a copy of the file for the attempts after a conflict. Without a temporary directory they fail with error
// 1213.
func (c *change) loadWithLocks(stmt *ast.LoadDataStmt, file io.Reader) (res *dml.Result, err error) {
	once := io.NopCloser(file)
	open := func() (in io.ReadCloser, err error) {
		if in, once = once, nil; in == nil {
			return nil, &kvclient.SerializationError{}
		}
		return in, nil
	}
	if dir := c.s.gw.Spill; dir != nil {
		kept, failed := dir.Keep(file)
		if failed != nil {
			return nil, failed
		}
		defer func() { err = errors.Join(err, kept.Remove()) }()
		open = func() (io.ReadCloser, error) { return kept.Open() }
	}
	return c.runPessimistic(nil, func() (*dml.Result, error) {
		in, err := open()
		if err != nil {
			return nil, err
		}
		c.checkConstraintsWithRanges()
		res, err := c.loadOnce(stmt, in)
		return res, errors.Join(err, in.Close())
	})
}

// loadInBatches confirms the duplicates that an autocommit load has skipped, before each transaction of it ends.
func (c *change) loadInBatches(stmt *ast.LoadDataStmt, file io.Reader) (*dml.Result, error) {
	env := c.env
	env.Skipped = new(record.Keys)
	defer env.Skipped.Clear()
	for _, end := range []*func(context.Context) error{&env.Flush, &env.Settle} {
		if plain := *end; plain != nil {
			defer func() { *end = plain }()
			*end = func(ctx context.Context) error {
				if err := c.confirmSkipped(); err != nil {
					return err
				}
				return plain(ctx)
			}
		}
	}
	res, err := c.loadOnce(stmt, file)
	if err != nil {
		return nil, err
	}
	return res, c.confirmSkipped()
}
