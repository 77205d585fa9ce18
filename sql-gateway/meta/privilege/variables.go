package privilege

import (
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// SessionVariable returns an error if the account may not set a variable for its session or for a statement. name is in lower case.
func (c *Checker) SessionVariable(name string) error {
	if name != "sql_log_bin" && name != "gtid_next" && name != "sql_require_primary_key" {
		return nil
	}
	return c.requireGlobal(account.Super, "SUPER, SYSTEM_VARIABLES_ADMIN or SESSION_VARIABLES_ADMIN",
		account.SystemVariablesAdmin, account.SessionVariablesAdmin)
}

func (c *Checker) set(n *dialect.SetStmt) (err error) {
	for _, v := range n.Variables {
		switch {
		case !v.IsSystem:
		case v.IsGlobal || v.IsInstance:
			err = c.configure()
		default:
			err = c.SessionVariable(strings.ToLower(v.Name))
		}
		if err != nil {
			return err
		}
	}
	return nil
}
