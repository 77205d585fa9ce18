package privilege

import (
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// Restrictions are the settings that decide which session variables require a privilege.
type Restrictions struct {
	Mode compat.Mode
	// PrimaryKeys is the global value of sql_require_primary_key, which a session must not evade in any mode.
	PrimaryKeys bool
}

func (r Restrictions) cover(name string) bool {
	switch name {
	case "sql_log_bin", "gtid_next":
		return true
	case "sql_require_primary_key":
		return r.PrimaryKeys || r.Mode.Has(compat.GuardsPrimaryKeySetting)
	}
	return false
}

// SessionVariable returns an error if the account may not set a variable for its session or for a statement. name is in lower case.
func (c *Checker) SessionVariable(name string, r Restrictions) error {
	if !r.cover(name) {
		return nil
	}
	return c.requireGlobal(account.Super, "SUPER, SYSTEM_VARIABLES_ADMIN or SESSION_VARIABLES_ADMIN",
		account.SystemVariablesAdmin, account.SessionVariablesAdmin)
}

// Set is Check for SET, whose rules depend on the session's settings.
func (c *Checker) Set(n *dialect.SetStmt, r Restrictions) (err error) {
	for _, v := range n.Variables {
		switch {
		case !v.IsSystem:
		case v.IsGlobal || v.IsInstance:
			err = c.configure()
		default:
			err = c.SessionVariable(strings.ToLower(v.Name), r)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
