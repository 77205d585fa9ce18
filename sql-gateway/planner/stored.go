package planner

import (
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// StoredFuncs is implemented by sessions that have stored functions.
type StoredFuncs = bind.StoredFuncs

// StoredFunc implements StoredFuncs.
func (v recordingVars) StoredFunc(db, name string) (string, *tipb.FieldType, error) {
	v.deps.singleUse = true
	if s, ok := v.Vars.(StoredFuncs); ok {
		return s.StoredFunc(db, name)
	}
	return "", nil, sqlerr.New(mysql.ErrSpDoesNotExist, "FUNCTION", name)
}
