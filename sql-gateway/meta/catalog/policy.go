package catalog

import (
	"context"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

func readPolicies(ctx context.Context, txn Txn, s *schema.Snapshot) error {
	return scanJSON(ctx, txn, policyPrefix, s.PutPolicy)
}

func (e *edit) putPolicy(p *schema.Policy) error {
	e.logged = nil // not in the binary log: replicas have their own placement
	e.next.PutPolicy(p)
	return kvutil.SetJSON(e.txn, metaKey(policyPrefix, p.ID), p)
}

// CreatePolicy adds or replaces a placement policy.
func (c *Catalog) CreatePolicy(ctx context.Context, p *schema.Policy, replace, ifNotExists bool) ([]schema.Warning, error) {
	exists := schema.PolicyExists(p.Name)
	err := c.change(ctx, nil, func(e *edit) (err error) {
		made := *p
		if old := e.next.Policy(p.Name); old != nil {
			if !replace {
				return exists
			}
			made.ID, made.Name = old.ID, old.Name
		} else if made.ID, err = e.newID(); err != nil {
			return err
		}
		return e.putPolicy(&made)
	})
	return tolerate(err, ifNotExists, exists)
}

// AlterPolicy replaces all settings of a placement policy. Settings that p omits are cleared.
func (c *Catalog) AlterPolicy(ctx context.Context, p *schema.Policy, ifExists bool) ([]schema.Warning, error) {
	missing := schema.NoSuchPolicy(p.Name)
	err := c.change(ctx, nil, func(e *edit) error {
		old := e.next.Policy(p.Name)
		if old == nil {
			return missing
		}
		made := *p
		made.ID, made.Name = old.ID, old.Name
		return e.putPolicy(&made)
	})
	return tolerate(err, ifExists, missing)
}

// DropPolicy removes a placement policy. It fails if the policy is in use.
func (c *Catalog) DropPolicy(ctx context.Context, name string, ifExists bool) ([]schema.Warning, error) {
	missing := schema.NoSuchPolicy(name)
	err := c.change(ctx, nil, func(e *edit) error {
		p := e.next.Policy(name)
		if p == nil {
			return missing
		}
		if err := e.next.DropPolicy(p); err != nil {
			return err
		}
		e.logged = nil
		return e.txn.Delete(metaKey(policyPrefix, p.ID))
	})
	return tolerate(err, ifExists, missing)
}
