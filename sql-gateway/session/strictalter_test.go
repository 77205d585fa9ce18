package session_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// As in MySQL 8.4, a strict ALTER TABLE refuses a check, key or stored column that an existing row cannot be inserted with.
func TestStrictAlterValidatesExpressions(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table t (id int primary key, s varchar(9), n int)", "insert into t values (1, '12abc', 0)",
		"alter table t add v int as (s + 0)")
	for e, code := range map[string]uint16{
		"s + 0": 1292, "1 / n": 1365, "ln(n)": 3020, "cast(100 + n as decimal(1))": 1264, "v + 1": 1292,
	} {
		for _, form := range []string{"key ((%s))", "check ((%s) <> 7)", "g int as (%s) stored", "g int as (%s), add key (g)"} {
			text := "alter table t add " + fmt.Sprintf(form, e)
			require.Equal(t, code, sqltest.Code(tryExec(t, c, text)), text)
		}
	}
	requireCode(t, 1292, tryExec(t, c, "alter table t add key (v)"))

	// What has been accepted does not prevent other changes.
	do(t, c, "set sql_mode = ''", "alter table t add key (v), add check (1 / n > 0), add g int as (s + 0) stored",
		"set sql_mode = default", "alter table t add key (n)", "alter table t add check (id > 0)",
		"alter table t add h int as (id) stored")
}
