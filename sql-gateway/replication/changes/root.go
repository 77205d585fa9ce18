package changes

import (
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// A new cluster has the account 'root'@'%', which a new MySQL server lacks. It would stop at a statement that changes the account,
// and could not use the views and programs that the account defines. The log therefore creates it before the first statement that
// may name it. It is locked there, so that a replica gains no login.

// RootMark ends the statements that create root. A Scree replica skips them, because it has a root of its own.
const RootMark = " /* initial account */"

func mayNameRoot(s *Statement) bool {
	parts := syntax.Parts(s.Text, 0)
	return parts.Has("current_user") || parts.Has("user (") ||
		slices.ContainsFunc(parts, func(p syntax.Part) bool { return strings.Trim(p.Text, "`'\"") == "root" })
}

// withRoot returns the statements of a schema change, preceded by those that create root if they are the first to need it.
func (a *appender) withRoot(statements []*Statement) []*Statement {
	if !a.next.LacksRoot || !slices.ContainsFunc(statements, mayNameRoot) {
		return statements
	}
	a.next.LacksRoot = false
	return append([]*Statement{
		{Text: "CREATE USER IF NOT EXISTS 'root'@'%' ACCOUNT LOCK" + RootMark, Accounts: true},
		{Text: "GRANT ALL ON *.* TO 'root'@'%' WITH GRANT OPTION" + RootMark, Accounts: true},
	}, statements...)
}
