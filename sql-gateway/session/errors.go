package session

import (
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

func errCode(code uint16, args ...any) error { return mysql.NewErr(code, args...) }

var (
	sqlError        = sqlerr.Errorf
	errNotSupported = sqlerr.NotSupported
	toSQLError      = clienterr.Of
	codeOf          = clienterr.Code
)
