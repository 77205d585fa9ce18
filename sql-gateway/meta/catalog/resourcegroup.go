package catalog

import (
	"context"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

func readResourceGroups(ctx context.Context, txn Txn, s *schema.Snapshot) error {
	return scanJSON(ctx, txn, resourceGroupPrefix, s.PutResourceGroup)
}

func (e *edit) putResourceGroup(g *schema.ResourceGroup) error {
	e.logged = nil // not in the binary log: replicas have their own limits
	e.next.PutResourceGroup(g)
	return kvutil.SetJSON(e.txn, metaKey(resourceGroupPrefix, g.ID), g)
}

// CreateResourceGroup adds a resource group.
func (c *Catalog) CreateResourceGroup(ctx context.Context, stmt *ast.CreateResourceGroupStmt) ([]schema.Warning, error) {
	name := stmt.ResourceGroupName.O
	exists := schema.ResourceGroupExists(name)
	err := c.change(ctx, nil, func(e *edit) error {
		if e.next.ResourceGroup(name) != nil {
			return exists
		}
		g, err := schema.NewResourceGroup(name)
		if err != nil {
			return err
		}
		if g, err = withOptions(e.next, g, stmt.ResourceGroupOptionList); err != nil {
			return err
		}
		if g.ID, err = e.newID(); err != nil {
			return err
		}
		return e.putResourceGroup(g)
	})
	return tolerate(err, stmt.IfNotExists, exists)
}

// withOptions returns a copy of g with options applied. The group that runaway queries switch to must exist.
func withOptions(s *schema.Snapshot, g *schema.ResourceGroup, options []*ast.ResourceGroupOption) (*schema.ResourceGroup, error) {
	g, err := g.With(options)
	if err != nil {
		return nil, err
	}
	if l := g.QueryLimit; l != nil && l.Action == schema.ActionSwitchGroup && s.ResourceGroup(l.SwitchGroup) == nil {
		return nil, schema.NoSuchResourceGroup(l.SwitchGroup)
	}
	return g, nil
}

// AlterResourceGroup changes the options that the statement specifies.
func (c *Catalog) AlterResourceGroup(ctx context.Context, stmt *ast.AlterResourceGroupStmt) ([]schema.Warning, error) {
	name := stmt.ResourceGroupName.O
	missing := schema.NoSuchResourceGroup(name)
	err := c.change(ctx, nil, func(e *edit) error {
		old := e.next.ResourceGroup(name)
		if old == nil {
			return missing
		}
		g, err := withOptions(e.next, old, stmt.ResourceGroupOptionList)
		if err != nil {
			return err
		}
		if g.ID == 0 { // the default group has no record until it is first altered
			if g.ID, err = e.newID(); err != nil {
				return err
			}
		}
		return e.putResourceGroup(g)
	})
	return tolerate(err, stmt.IfExists, missing)
}

// DropResourceGroup removes a resource group and its runaway watches. It fails if an account uses the group.
func (c *Catalog) DropResourceGroup(ctx context.Context, stmt *ast.DropResourceGroupStmt) ([]schema.Warning, error) {
	name := stmt.ResourceGroupName.O
	if strings.EqualFold(name, schema.DefaultResourceGroup) {
		return nil, errCannotDropGroup("can't drop reserved resource group")
	}
	missing := schema.NoSuchResourceGroup(name)
	err := c.change(ctx, nil, func(e *edit) error {
		g := e.next.ResourceGroup(name)
		if g == nil {
			return missing
		}
		if err := c.loadAccounts(ctx); err != nil {
			return err
		}
		for _, a := range c.Accounts().List() {
			if strings.EqualFold(a.ResourceGroup, name) {
				return errCannotDropGroup("user [" + a.User + "] depends on the resource group to drop")
			}
		}
		e.logged = nil
		if err := e.dropWatches(func(w *schema.RunawayWatch) bool { return w.Group == g.Name }); err != nil {
			return err
		}
		e.next.DropResourceGroup(name)
		return e.txn.Delete(metaKey(resourceGroupPrefix, g.ID))
	})
	return tolerate(err, stmt.IfExists, missing)
}

func errCannotDropGroup(text string) error {
	return &mysql.SQLError{Code: mysql.ErrUnknown, State: mysql.DefaultMySQLState, Message: text}
}
