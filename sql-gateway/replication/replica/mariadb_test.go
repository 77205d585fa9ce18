package replica

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFromMariaDB(t *testing.T) {
	for _, c := range []struct{ text, want, drop string }{
		{"create or replace table d.`t` like u", "create table d.`t` like u", "DROP TABLE IF EXISTS d.`t`"},
		{"create or replace database d", "create database d", "DROP DATABASE IF EXISTS d"},
		{"create or replace unique index i on t (a) wait 1", "create unique index i on t (a)", "DROP INDEX IF EXISTS i ON t"},
		{"create or replace definer=a@b trigger g before", "create definer=a@b trigger g before", "DROP TRIGGER IF EXISTS g"},
		{"create or replace user a@'%' identified by 'x', b", "create user a@'%' identified by 'x', b", "DROP USER IF EXISTS a@'%', b"},
		{"create or replace view v as select 1", "create or replace view v as select 1", ""},
		{"alter online ignore table if exists t wait 5 add nowait int", "alter table t add nowait int", ""},
		{"alter table t add nocopy int, algorithm=nocopy", "alter table t add nocopy int, algorithm=INPLACE", ""},
		{"alter table t add persistent int as (a) persistent", "alter table t add persistent int as (a) STORED", ""},
		{"set statement a = 'for', b = 1 for truncate t nowait", "truncate t", ""},
		{"rename table if exists a wait 1 to b, c nowait to wait", "rename table a to b, c to wait", ""},
		{"drop table if exists wait, b nowait", "drop table if exists wait, b", ""},
		{
			"alter table t add a int /*M!100100 default '/*M!1' */ /*!100100 null */",
			"alter table t add a int /*! default '/*M!1' */ /*! null */", "",
		},
	} {
		got, drop := fromMariaDB(c.text, 0)
		assert.Equal(t, c.want, strings.Join(strings.Fields(got), " "))
		assert.Equal(t, c.drop, drop)
	}
}
