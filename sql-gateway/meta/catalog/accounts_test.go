package catalog

import (
	"context"
	"fmt"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/account"
)

func createUser(ctx context.Context, c *Catalog, name string) error {
	stmt := &ast.CreateUserStmt{Specs: []*ast.UserSpec{{User: &auth.UserIdentity{Username: name}}}}
	_, err := c.ChangeAccounts(ctx, &account.Context{Plugin: "mysql_native_password"},
		func(d *account.Draft) error { return d.CreateUsers(stmt) })
	return err
}

// A cluster without stored accounts has root. An account change returns only when the other gateways have loaded it, and changes
// made on different gateways accumulate.
func TestAccountChangesReachAllGateways(t *testing.T) {
	ctx := context.Background()
	all := newGateways(t, 2)
	for _, f := range all {
		keepsLease(t, f)
		require.Equal(t, "'root'@'%'", f.Accounts().Match("root", "10.0.0.1").String())
	}
	for i := range 6 {
		name := fmt.Sprintf("u%d", i)
		require.NoError(t, createUser(ctx, all[i%2].Catalog, name))
		for _, f := range all {
			require.NotNil(t, f.Accounts().Match(name, "10.0.0.1"), name)
		}
	}
	require.Error(t, createUser(ctx, all[0].Catalog, "u1"))
	all[0].reopen(t)
	require.Len(t, all[0].Accounts().List(), 7, "root is stored as well")
	require.Equal(t, all[1].Accounts().List(), all[0].Accounts().List())
}

// Failed logins are counted across all gateways, and a change to the account resets the count.
func TestFailedLoginsAreCountedAcrossGateways(t *testing.T) {
	ctx := context.Background()
	all := newGateways(t, 2)
	keepsLease(t, all[1])
	name := account.NewName("root", "")
	count := func(f *fixture) int64 {
		failures, err := f.CountLogin(ctx, name, func(f *account.Failures) { f.Count++ })
		require.NoError(t, err)
		return failures.Count
	}
	require.Equal(t, []int64{1, 2, 3}, []int64{count(all[0]), count(all[1]), count(all[0])})
	stmt := &ast.SetPwdStmt{Password: "new"}
	_, err := all[0].ChangeAccounts(ctx, &account.Context{User: name}, func(d *account.Draft) error { return d.SetPassword(stmt) })
	require.NoError(t, err)
	require.Equal(t, int64(1), count(all[1]))
}
