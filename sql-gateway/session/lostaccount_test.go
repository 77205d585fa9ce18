package session_test

import (
	"database/sql"
	"testing"

	"github.com/stretchr/testify/require"
)

// A connection ends with its account, at every gateway, and cannot act for a later account with the same name.
func TestConnectionEndsWithItsAccount(t *testing.T) {
	parallel(t)
	first := serverOf(t)
	second, _, _, _ := startLoggingGateway(t)
	root := mustLogin(t, first, "root", "", "test")
	runAll(t, root, "create table wage (cents int)", "create user kim, heir")
	for _, change := range [][]string{
		{"drop user kim", "create user kim"},
		{"rename user kim to former, heir to kim, former to heir"},
		{"rename user kim to former", "create user kim"},
	} {
		statements := []string{
			"select * from test.wage", "set password = 'taken'", "alter user user() identified by 'taken'", "show grants",
		}
		var old []*sql.Conn
		for i := range statements {
			old = append(old, mustLogin(t, []*Server{first, second}[i%2], "kim", "", ""))
		}
		runAll(t, root, change...)
		runAll(t, root, "grant all on *.* to kim")
		for i, text := range statements {
			require.Error(t, tryExec(t, old[i], text), "%s after %s", text, change)
			require.Error(t, old[i].PingContext(t.Context()))
		}
		current := mustLogin(t, second, "kim", "", "")
		runAll(t, root, "alter user kim comment 'still the same'")
		runAll(t, current, "select * from test.wage")
	}
}

// An active role that is dropped or renamed does not pass to a later role with its name.
func TestActiveRoleDoesNotReturn(t *testing.T) {
	parallel(t)
	root := mustLogin(t, serverOf(t), "root", "", "test")
	runAll(t, root, "create table wage (cents int)", "create user kim", "create role staff")
	for _, change := range []string{"drop role staff", "rename user staff to former"} {
		runAll(t, root, "grant staff to kim", "set default role staff to kim")
		kim := mustLogin(t, serverOf(t), "kim", "", "")
		runAll(t, root, change, "create role staff", "grant all on *.* to staff")
		requireCode(t, 1142, tryExec(t, kim, "select * from test.wage"))
	}
}
