package privilege

import (
	"testing"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Definers keep their implicit privileges on routines created by older releases.
func TestRoutineOfOlderRelease(t *testing.T) {
	maker := account.Name{User: "maker", Host: "%"}
	access := &account.Access{Account: &account.Account{Name: maker}}
	r := &schema.Routine{DB: "d", Kind: "PROCEDURE", Name: "p", Origin: schema.Origin{Definer: maker.Plain()}}
	require.True(t, OnRoutine(access, r, account.Execute))
	r.Granted = true
	require.False(t, OnRoutine(access, r, account.Execute))
}

func TestOwnResourceGroupNeedsPrivilege(t *testing.T) {
	self := account.NewName("clerk", "%")
	alter := &ast.AlterUserStmt{CurrentAuth: &ast.AuthOption{ByAuthString: true}}
	require.True(t, ChangesPassword(self, alter))
	alter.ResourceGroupNameOption = &ast.ResourceGroupNameOption{Value: "unlimited"}
	require.False(t, ChangesPassword(self, alter))
}
