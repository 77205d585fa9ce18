package apply

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// warn reports that st may have left other values here than at the source. The channel stores the warning.
func (a *Applier) warn(st *replica.Statement, format string, args ...any) {
	message := fmt.Sprintf(format, args...) + "; compare with scree import --verify"
	st.Warnings = append(st.Warnings, message)
	a.log.Warn("a replicated statement may have left other values than at the source", "warning", message)
}

// exactEngines are the storage engines whose tables hold the rows that the source logs for them. BLACKHOLE is handled separately.
var exactEngines = []string{"", "innodb", "myisam", "aria", "memory", "heap", "archive", "blackhole"}

// warnOfEngine warns of an engine such as CSV, which rounds values after they are logged, or MERGE, which has other tables' rows.
func (a *Applier) warnOfEngine(table *ast.TableName, options []*ast.TableOption, st *replica.Statement) {
	if engine := engineOf(options, ""); !st.Source.Scree && !slices.Contains(exactEngines, engine) {
		a.warn(st, "Table %s has the engine %s at the source, which may hold other values than it logs",
			qualifiedName(table, st), strings.ToUpper(engine))
	}
}

func qualifiedName(name *ast.TableName, st *replica.Statement) string {
	return schema.DatabaseOf(name, st.DB) + "." + name.Name.O
}

// warnOfLiterals warns of members and defaults with "?". A source logs it for characters such as emoji in CREATE TABLE ... SELECT,
// and also prints it for them, so the drift check sees no difference.
func (a *Applier) warnOfLiterals(table *ast.TableName, columns []*ast.ColumnDef, st *replica.Statement) {
	for _, c := range columns {
		if !st.Source.Scree && strings.Contains(literalsOf(c), "?") {
			a.warn(st, `A member or the default of column %s of %s may be another text at the source: it has "?", `+
				"which the source also logs for characters such as emoji", c.Name.Name.O, qualifiedName(table, st))
		}
	}
}
