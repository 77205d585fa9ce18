package session_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// Only an account that may choose definers can change whose privileges a view or program has. The codes are those of MySQL 8.4.
func TestDefinersAreProtected(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "author", "departed", "registrar", "guardian", "spare")
	name := sqltest.Value[string](t, db, "select database()")
	sqltest.Exec(t, db, "create user author, registrar, guardian, spare", "grant create user, super on *.* to registrar",
		"grant all on "+name+".* to registrar", "grant system_user on *.* to guardian", "create table t (a int)")
	registrar := mustLogin(t, serverOf(t), "registrar", "", name)
	for kind, rest := range map[string]string{
		"view": "as select 1", "procedure": "() do 1", "trigger": "before insert on t for each row do 1",
		"event": "on schedule every 1 day disable do do 1",
	} {
		sqltest.Exec(t, registrar, "create definer = author "+kind+" a "+rest, "create definer = departed@localhost "+kind+" b "+rest)
		for _, text := range []string{
			"drop user author", "rename user author to x", "create user departed", "rename user spare to departed",
		} {
			requireCode(t, 4006, tryExec(t, registrar, text))
		}
		requireCode(t, 1227, tryExec(t, registrar, "create definer = guardian "+kind+" c "+rest))
		sqltest.Exec(t, registrar, "create user if not exists author", "drop "+kind+" a", "drop "+kind+" b")
	}
	sqltest.Exec(t, db, "create definer = author view v as select 1", "grant set_user_id on *.* to registrar")
	sqltest.Exec(t, registrar, "drop user spare, author")
	require.Equal(t, []string{"Warning|4005|User 'author'@'%' is referenced as a definer account in a view."},
		sqltest.Query(t, registrar, "show warnings").Lines("|", ""))
}

// As in MySQL 8.4, REVOKE ALL ON *.* leaves no privilege at any level.
func TestRevokeAllGlobally(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "leaver")
	sqltest.Exec(t, db, "create table t (a int)", "create user leaver",
		"grant reload, backup_admin on *.* to leaver with grant option",
		"grant insert on test.* to leaver", "grant update on t to leaver", "revoke all on *.* from leaver")
	require.Equal(t, []string{"GRANT USAGE ON *.* TO `leaver`@`%`"}, sqltest.Column[string](t, db, "show grants for leaver"))
}
