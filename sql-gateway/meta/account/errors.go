package account

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// MySQL error codes that package parser/mysql does not define.
const (
	codeMandatoryRole  = 3628
	codeUnknownRole    = 3523
	codeDynamicGlobal  = 3619
	codePasswordReused = 3638
	codeUnknownDynamic = 3929
	codeRoleCycle      = 4027
)

// Warning is a warning or note that a statement raises.
type Warning struct {
	Note    bool
	Code    uint16
	Message string
}

// errCannot returns MySQL's ER_CANNOT_USER. names are the accounts that caused the whole statement to fail.
func errCannot(operation string, names []Name) error {
	texts := make([]string, len(names))
	for i, n := range names {
		texts[i] = n.String()
	}
	return mysql.NewErr(mysql.ErrCannotUser, operation, strings.Join(texts, ","))
}

func errNotSupported(format string, args ...any) error {
	return sqlerr.Errorf(mysql.ErrNotSupportedYet, "%s", sqlerr.NotSupported(format, args...))
}
