package apply

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// databaseNames rewrites the database names in a source's statement according to the filter (replicate-rewrite-db).
type databaseNames struct {
	filter *replica.Filter
	// changed maps the lower-case qualified names of tables and programs to their new database names. A key with an empty Name is
	// the database that a statement such as DROP DATABASE names.
	changed map[schema.TableName]string
}

// rewrite returns the local name of db, and records it for rewriteText if it differs. name is the object that db qualifies, or
// empty if the statement is about the database itself.
func (n *databaseNames) rewrite(db, name string) string {
	now := n.filter.Database(db)
	if db != "" && now != db {
		if n.changed == nil {
			n.changed = make(map[schema.TableName]string)
		}
		n.changed[schema.TableName{DB: strings.ToLower(db), Name: strings.ToLower(name)}] = now
	}
	return now
}

// firstName is the index of the first token that can be a database name, as in DROP DATABASE name.
const firstName = 2

// rewriteText returns text with the recorded database names replaced. The result goes to this cluster's binary log.
func (n *databaseNames) rewriteText(text string, mode mysql.SQLMode) string {
	if len(n.changed) == 0 {
		return text
	}
	var b strings.Builder
	from := 0
	parts := syntax.Parts(text, mode)
	for i, p := range parts {
		db, ok := p.Identifier()
		if !ok || i < firstName || parts[i-1].Word == "." {
			continue
		}
		at := schema.TableName{DB: strings.ToLower(db)}
		if i+2 < len(parts) && parts[i+1].Word == "." {
			name, _ := parts[i+2].Identifier()
			at.Name = strings.ToLower(name)
		}
		if now, ok := n.changed[at]; ok {
			b.WriteString(text[from:p.From])
			b.WriteString(sqlquote.Identifier(now))
			from = p.To()
		}
	}
	return b.String() + text[from:]
}
