package bind

import (
	"errors"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// invalidViewError converts the error of a view's query to ER_VIEW_INVALID if a database, table, column or function that it refers
// to no longer exists, or if a function may not be executed. For nested views, the error names the outermost one. Other errors are
// returned unchanged.
func invalidViewError(view *schema.Table, err error) error {
	switch errorCode(err) {
	case mysql.ErrNoSuchTable, mysql.ErrBadDB, mysql.ErrBadField, mysql.ErrSpDoesNotExist, mysql.ErrProcaccessDenied,
		mysql.ErrViewInvalid:
		return sqlerr.New(mysql.ErrViewInvalid, view.DB, view.Name)
	}
	return err
}

// errorCode returns MySQL's code for err, or 0 if it has none.
func errorCode(err error) uint16 {
	if own, ok := errors.AsType[*sqlerr.Error](err); ok {
		return own.Code
	}
	if sql, ok := errors.AsType[*mysql.SQLError](err); ok {
		return sql.Code
	}
	return 0
}
