package bind

import (
	"errors"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// invalidViewError converts the error of a view's query to ER_VIEW_INVALID if a database, table, column or function that it refers
// to no longer exists. For nested views, the error names the outermost one. Other errors are returned unchanged.
func invalidViewError(view *schema.Table, err error) error {
	var (
		own  *sqlerr.Error
		code uint16
		sql  *mysql.SQLError
	)
	switch {
	case errors.As(err, &own):
		code = own.Code
	case errors.As(err, &sql):
		code = sql.Code
	}
	switch code {
	case mysql.ErrNoSuchTable, mysql.ErrBadDB, mysql.ErrBadField, mysql.ErrSpDoesNotExist, mysql.ErrViewInvalid:
		return sqlerr.New(mysql.ErrViewInvalid, view.DB, view.Name)
	}
	return err
}
