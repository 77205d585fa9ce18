package replica

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// A statement is excluded by the objects that it changes, whatever the default database is and whatever it reads.
func TestStatementsAreFilteredByTheirTokens(t *testing.T) {
	f := &Filter{DoDB: []string{"shop"}, IgnoreTable: []string{"shop.log"}, RewriteDB: [][2]string{{"shard", "shop"}}}
	check := func(db string, excluded bool, texts ...string) {
		for _, text := range texts {
			assert.Equal(t, excluded, f.excludes(scopeOf(syntax.Parts(text, 0), db)), text)
		}
	}
	check("shop", true,
		"flush user_resources", "analyze table t persistent for all", "alter instance rotate innodb master key",
		"DROP /*!40005 TEMPORARY */ TABLE IF EXISTS `t`", "create global temporary table t (a int)",
		"create user u", "grant select on shop.* to u", "set password for u = 'x'",
		"/* c */ create table if not exists x.t (p point)", "create table x.t like t", "alter table log rename column a to b",
		"drop table x.a, `log`", "rename table x.a to x.b, log to x.c", "truncate x.t", "create unique index i on x.t (a)",
		"create or replace algorithm = merge definer = `event`@`%` sql security invoker view x.v as select * from t",
		"create definer = current_user() trigger g before insert on log for each row delete from t",
		"drop trigger if exists x.g", "create procedure x.p() delete from t", "alter database x read only = 1", "drop schema x",
		"insert ignore into x.t select * from t", "replace x.t values (1)", "load data infile 'into' into table x.t",
		"update low_priority x.a p join x.b q on p.i = q.i set p.v = (select 1 from t)", "delete from log where i in (select i from t)",
	)
	check("x", false,
		"create table shop.t like t", "create table shard.t (a int)", "drop table a, shop.t", "rename table a to shop.t",
		"alter table a add b int, rename to shop.t", "alter table a exchange partition p with table shop.t",
		"drop index i on shop.t", "drop trigger shop.g", "alter event e rename to shop.e", "create database shop",
		"insert into shop.t values (1)", "update a, shop.t set t.v = 1", "update a left join (b, shop.t) on 1 set t.v = 1",
		"delete t from a straight_join shop.t", "delete from t using a, shop.t", "select `x`.`f`()", "with c as (select 1) delete from a",
		"flashback table shop.t", "insert",
	)
	check("shop", false, "alter database character set latin1", "truncate table t")

	f = &Filter{}
	check("", true, "INSERT INTO mysql.rds_heartbeat2(id, value) values (1,5) ON DUPLICATE KEY UPDATE value = 5")
	check("mysql", true, "truncate table time_zone")
	check("mysql", false, "create user u", "create database shop")
}
