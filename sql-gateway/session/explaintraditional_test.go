package session_test

import (
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
)

// FORMAT=TRADITIONAL has MySQL's columns, and explain_format selects it. The values of key_len are those of MySQL 9.7.
func TestExplainTraditional(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, `create table t (id int primary key, b varchar(10) not null, c datetime, d decimal(10, 2), key bc (b, c), key d (d))`,
		"insert into t values (1, 'a', now(), 1), (2, 'b', now(), 2), (3, 'c', now(), 3)", "analyze table t")
	const query = " select * from t where id = 1"
	operators := lines(t, c, "explain format = 'row'"+query)
	require.Contains(t, operators[0], "|root|")
	require.Regexp(t, "^-> ", lines(t, c, "explain analyze"+query)[0])
	do(t, c, "set explain_format = row")
	require.Equal(t, operators, lines(t, c, "explain"+query))
	require.Contains(t, lines(t, c, "explain analyze"+query)[0], "|root|")
	do(t, c, "set explain_format = default")
	for statement, want := range map[string][]string{
		query:                                         {"1|SIMPLE|t||const|PRIMARY|PRIMARY|4|const|1|100.00|"},
		"select * from t where 1 = 1":                 {"1|SIMPLE|t||ALL|||||3|100.00|"},
		"select * from t order by id limit 2":         {"1|SIMPLE|t||index||PRIMARY|4||2|100.00|"},
		"select 1":                                    {"1|SIMPLE||||||||||No tables used"},
		"replace into t (id, b) values (1, 2)":        {"1|REPLACE|t||ALL|||||||"},
		"delete from t where id = 2":                  {"1|DELETE|t||const|PRIMARY|PRIMARY|4|const|1|100.00|"},
		"select d from t force index (d) where d = 1": {"1|SIMPLE|t||ref|d|d|6|const|1|100.00|Using index"},
		"select id from t union all select 1": {
			"1|PRIMARY|t||ALL|||||3|100.00|", "2|UNION||||||||||No tables used",
		},
	} {
		require.Equal(t, want, lines(t, c, "explain "+statement), statement)
	}
	require.Contains(t, lines(t, c, "explain select * from t force index (bc) where b > 'a' or b = 'a' and c >= '2020-01-01'")[0],
		"|bc|bc|48|")
	require.Contains(t, lines(t, c, "explain select /*+ inl_join(y) */ * from t x join t y on y.id = length(x.b)")[1],
		"|PRIMARY|PRIMARY|")
}

// A chunk of a composite key, which has an OR for each of its ends, reads only its own rows.
func TestChunkOfCompositeKey(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table t (g int, id int, primary key (g, id))",
		"insert into t select i div 100, i from generate_series(0, 999) s (i)")
	const chunk = "select count(*) from t where (g > 1 or g = 1 and id >= 190) and (g < 2 or g = 2 and id <= 209)"
	require.Equal(t, []string{"20"}, lines(t, c, chunk))
	plan := lines(t, c, "explain analyze format=row "+chunk)
	require.Regexp(t, `TableRangeScan_\d+\|[\d.]+\|20\|`, plan[len(plan)-1])
}

// DESCRIBE finds temporary tables and refuses invalid views, and system tables have a definition as views.
func TestDescribe(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create temporary table own (a date)", "create table t (a bigint(4))", "create view v as select a from t")
	require.Equal(t, []string{"a|date|YES|||"}, lines(t, c, "describe own"))
	require.Equal(t, []string{"a|bigint|YES|||"}, lines(t, c, "describe v"))
	do(t, c, "drop table t", "flush local privileges, status, relay logs for channel 'a', user_resources")
	refused(t, c, mysql.ErrViewInvalid, "references invalid", "describe v")
	refused(t, c, mysql.ErrParse, "tables", "flush status, tables")
	require.Contains(t, lines(t, c, "show create view information_schema.engines")[0], "NULL AS `SUPPORT`")
}
