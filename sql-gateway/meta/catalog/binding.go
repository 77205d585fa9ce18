package catalog

import (
	"context"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

func readBindings(ctx context.Context, txn Txn, s *schema.Snapshot) error {
	var all []*schema.Binding
	err := scanJSON(ctx, txn, bindingPrefix, func(b *schema.Binding) { all = append(all, b) })
	s.SetBindings(all)
	return err
}

// AddBindings stores plan bindings for all gateways. Each replaces the one with the same key.
func (c *Catalog) AddBindings(ctx context.Context, list []schema.Binding) error {
	return c.change(ctx, nil, func(e *edit) (err error) {
		e.logged = nil // MySQL replicas have no bindings
		for _, b := range list {
			if _, err := e.dropBindings(func(key schema.BindingKey) bool { return key == b.BindingKey }); err != nil {
				return err
			}
			if b.ID, err = e.newID(); err != nil {
				return err
			}
			if err := kvutil.SetJSON(e.txn, metaKey(bindingPrefix, b.ID), &b); err != nil {
				return err
			}
			e.next.SetBindings(append(e.next.Bindings(), &b))
		}
		return nil
	})
}

// DropBindings removes the bindings that match, and returns their number.
func (c *Catalog) DropBindings(ctx context.Context, match func(schema.BindingKey) bool) (dropped int, err error) {
	err = c.change(ctx, nil, func(e *edit) (err error) {
		e.logged = nil
		dropped, err = e.dropBindings(match)
		return err
	})
	return dropped, err
}

func (e *edit) dropBindings(match func(schema.BindingKey) bool) (dropped int, err error) {
	var kept []*schema.Binding
	all := e.next.Bindings()
	for _, b := range all {
		if !match(b.BindingKey) {
			kept = append(kept, b)
		} else if err := e.txn.Delete(metaKey(bindingPrefix, b.ID)); err != nil {
			return 0, err
		}
	}
	e.next.SetBindings(kept)
	return len(all) - len(kept), nil
}
