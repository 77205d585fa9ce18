package directplan

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// functions adds the stored functions at a plan's snapshot to the defaults. A plan has no interpreter, so it can call only those
// that are inlined.
type functions struct {
	defaults
	db         string // of unqualified names; "" in a plan over keys
	readSchema func() (*schema.Snapshot, error)
	entered    []*schema.Routine // whose bodies are being bound, outermost first
}

var _ bind.StoredFuncs = (*functions)(nil)

func (q *Query) newFunctions(ctx context.Context, vars defaults) *functions {
	f := &functions{
		defaults:   vars,
		readSchema: func() (*schema.Snapshot, error) { return q.readSchema(ctx) },
	}
	if q.keys == nil {
		f.db = q.table.DB
	}
	return f
}

// SysVar implements scalar.Vars. A body has the collation that its function was created with.
func (f *functions) SysVar(name string, global bool) (string, bool) {
	if n := len(f.entered); n > 0 && name == "collation_connection" && f.entered[n-1].Collate != "" {
		return f.entered[n-1].Collate, true
	}
	return f.defaults.SysVar(name, global)
}

func (f *functions) find(db, name string) (*schema.Routine, error) {
	if db = cmp.Or(db, f.db); db == "" {
		return nil, sqlerr.New(mysql.ErrSpDoesNotExist, "FUNCTION", name)
	}
	snapshot, err := f.readSchema()
	if err != nil {
		return nil, err
	}
	r := snapshot.Routine(schema.FunctionKind, db, name)
	if r == nil {
		return nil, sqlerr.New(mysql.ErrSpDoesNotExist, "FUNCTION", db+"."+name)
	}
	return r, nil
}

// StoredFunc implements bind.StoredFuncs.
func (f *functions) StoredFunc(db, name string) (full string, returns *tipb.FieldType, err error) {
	r, err := f.find(db, name)
	if err != nil {
		return "", nil, err
	}
	return r.DB + "." + r.Name, r.Returns, nil
}

// EnterFunction implements bind.StoredFuncs.
func (f *functions) EnterFunction(full string, enter func(*program.Program, uint64) error) error {
	db, name, _ := strings.Cut(full, ".")
	r, err := f.find(db, name)
	switch {
	case err != nil:
		return err
	case slices.Contains(f.entered, r):
		return sqlerr.New(mysql.ErrSpNoRecursion)
	}
	_, mode, err := sysvar.ParseSQLMode(r.SQLMode)
	if err != nil {
		return err
	}
	p, err := interpreter.CompileRoutine(r)
	if err != nil {
		return err
	}
	outer := f.db
	f.db, f.entered = r.DB, append(f.entered, r)
	defer func() { f.db, f.entered = outer, f.entered[:len(f.entered)-1] }()
	return enter(p, planner.ExprMode(mode))
}
