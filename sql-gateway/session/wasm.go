package session

import (
	"cmp"
	"context"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
)

var _ planner.WasmFuncs = functions{}

// WasmFunc implements planner.WasmFuncs.
func (f functions) WasmFunc(db, name string) (*schema.Routine, error) {
	s := f.e.s
	r := s.gw.Catalog.Current().Routine(schema.FunctionKind, cmp.Or(db, s.db), name)
	if r == nil || r.Module == "" {
		return nil, nil
	}
	if !privilege.OnRoutine(s.access(), r, account.Execute) {
		return nil, errCode(mysql.ErrProcaccessDenied, "execute", s.account.User, s.account.Host, r.DB+"."+r.Name)
	}
	return r, nil
}

// Module implements show.Source.
func (src source) Module(ctx context.Context, digest string) ([]byte, error) {
	return src.e.s.gw.ReadModule(ctx, digest)
}
