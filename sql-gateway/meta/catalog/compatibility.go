package catalog

import (
	"context"
	"errors"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// The compatibility settings are part of the schema, so they reach all gateways and backups as a table does. Without keys, a
// cluster has the mode None.

func readCompatibility(ctx context.Context, txn Txn, s *schema.Snapshot) error {
	values, err := batchGet(ctx, txn, [][]byte{collateKey, compatibilityKey})
	if err != nil {
		return err
	}
	s.Compatibility = compat.Settings{Mode: compat.None, MySQLCollations: string(values[string(collateKey)]) == schema.LikeMySQL}
	if name := values[string(compatibilityKey)]; name != nil {
		s.Compatibility.Mode, err = compat.Parse(string(name))
	}
	return recordError(compatibilityKey, err)
}

// putCompatibility writes the settings that differ from the stored ones.
func (e *edit) putCompatibility(to compat.Settings) (err error) {
	from := e.next.Compatibility
	e.next.Compatibility = to
	if to.MySQLCollations && !from.MySQLCollations {
		err = e.txn.Set(collateKey, []byte(schema.LikeMySQL))
	}
	switch to.Mode {
	case from.Mode:
		return err
	case compat.None:
		return errors.Join(err, e.txn.Delete(compatibilityKey))
	default:
		e.needs = append(e.needs, feature.MySQLCompatibility) // a gateway of an earlier release would ignore the mode
		return errors.Join(err, e.txn.Set(compatibilityKey, []byte(to.Mode.String())))
	}
}

// SetCompatibility changes the mode of the cluster, and waits until all gateways have it. Existing definitions stay as they are.
func (c *Catalog) SetCompatibility(ctx context.Context, mode compat.Mode) error {
	return c.change(ctx, nil, func(e *edit) error {
		e.logged = nil // replicas keep their own mode
		settings := e.next.Compatibility
		settings.Mode = mode
		return e.putCompatibility(settings)
	})
}

// FollowCompatibility calls apply with the current settings, and again before a schema with other settings becomes current. The
// calls do not overlap. It must be called before Run and before any schema change.
func (c *Catalog) FollowCompatibility(apply func(compat.Settings)) {
	c.onCompatibility = apply
	apply(c.Current().Compatibility)
}
