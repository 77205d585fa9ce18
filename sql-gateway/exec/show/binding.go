package show

import (
	"context"
	"time"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// bindingColumns are TiDB's.
var bindingColumns = []string{
	"Original_sql", "Bind_sql", "Default_db", "Status", "@Create_time", "@Update_time", "Charset", "Collation", "Source",
	"Sql_digest", "Plan_digest",
}

func bindings(_ context.Context, q *request, t *Result) error {
	if !q.stmt.GlobalScope {
		return sqlerr.NotSupported("SESSION bindings; use SHOW GLOBAL BINDINGS")
	}
	for _, b := range q.Schema().Bindings() {
		at := time.Unix(b.Created, 0).In(q.Location())
		t.Add(b.Text, "/* "+b.Outline.String()+" */ "+b.Text, b.DB, "enabled", at, at, "utf8mb4", "utf8mb4_bin", b.Source,
			b.Digest, b.PlanDigest)
	}
	return nil
}
