package apply

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// databaseNames gives the databases in a statement of a source the names that they have here.
type databaseNames struct {
	filter *replica.Filter
	// changed are the new names, by tables and programs in lower case; without a name, that of the database that the statement is about.
	changed map[schema.TableName]string
}

// here is the name of a database before the name of something, which is empty in a statement about the database.
func (n *databaseNames) here(db, name string) string {
	now := n.filter.Database(db)
	if db != "" && now != db {
		if n.changed == nil {
			n.changed = make(map[schema.TableName]string)
		}
		n.changed[schema.TableName{DB: strings.ToLower(db), Name: strings.ToLower(name)}] = now
	}
	return now
}

// firstName is how many words stand before the name in a statement about a database, such as DROP DATABASE.
const firstName = 2

// in is the statement's text with the new names, as this cluster's own log has it.
func (n *databaseNames) in(text string, mode mysql.SQLMode) string {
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
