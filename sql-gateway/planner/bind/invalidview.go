package bind

import (
	"errors"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// ofView is the error of a view whose query cannot be bound any more: what it names is gone. Of views over others it names the outermost.
func ofView(view *schema.Table, err error) error {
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
