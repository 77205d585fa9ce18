package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// The compat.Settings are part of the schema, so they reach all gateways and backups as a table does. They are stored as the name
// of a preset, and as the default collations if those differ from the preset's.

// compatibilityKeys are the keys that readCompatibility reads.
var compatibilityKeys = [][]byte{compatibilityKey, collateKey, oldCollationsKey}

func readCompatibility(ctx context.Context, txn Txn, s *schema.Snapshot) error {
	values, err := batchGet(ctx, txn, compatibilityKeys)
	if err != nil {
		return err
	}
	preset := "none"
	if name := values[string(compatibilityKey)]; name != nil {
		preset = string(name)
	}
	if s.Compatibility, err = compat.Preset(preset); err != nil {
		return recordError(compatibilityKey, err)
	}
	switch name := string(values[string(collateKey)]); name {
	case "":
	case compat.MySQLCollations, compat.BinaryCollations:
		s.Compatibility.DefaultCollations = name
	default:
		return recordError(collateKey, fmt.Errorf("unknown default collations %q", name))
	}
	s.EarlierCollations = schema.CollationDefaults{}
	if record := values[string(oldCollationsKey)]; record != nil {
		return recordError(oldCollationsKey, json.Unmarshal(record, &s.EarlierCollations))
	}
	return nil
}

// putCompatibility writes the settings of a new cluster.
func (e *edit) putCompatibility(to compat.Settings) (err error) {
	if to = to.Complete(); to.ExplainFormat == compat.MySQLColumns {
		e.next.Compatibility = compat.Settings{}.Complete()
		err = e.txn.Set(compatibilityKey, []byte("mysql"))
	}
	return errors.Join(err, e.putDefaultCollations(to.DefaultCollations))
}

func (e *edit) putDefaultCollations(name string) error {
	if name == e.next.Compatibility.DefaultCollations {
		return nil
	}
	e.next.Compatibility.DefaultCollations = name
	e.needs = append(e.needs, feature.DefaultCollations)
	return e.txn.Set(collateKey, []byte(name))
}

// SetDefaultCollations stores a value of scree_default_collations, and waits until all gateways have it. KeepCollations must
// precede it.
func (c *Catalog) SetDefaultCollations(ctx context.Context, name string) error {
	return c.change(ctx, nil, func(e *edit) error {
		e.logged = nil // replicas keep their own settings
		return e.putDefaultCollations(name)
	})
}

// KeepCollations prepares a change of the global default collations, which are now. Unless an earlier call has done so, it makes
// them the schema's EarlierCollations, and waits until all gateways have those.
func (c *Catalog) KeepCollations(ctx context.Context, now schema.CollationDefaults) error {
	return c.change(ctx, nil, func(e *edit) error {
		e.logged, e.next.EarlierCollations = nil, e.next.EarlierCollations.Or(now)
		e.needs = append(e.needs, feature.DefaultCollations)
		return kvutil.SetJSON(e.txn, oldCollationsKey, e.next.EarlierCollations)
	})
}

// collationsOf returns the default collations of a view or a stored program in the backup, which has recorded own.
func (b *Backup) collationsOf(own schema.CollationDefaults) schema.CollationDefaults {
	settings := schema.CollationDefaults{Sets: b.Compatibility.DefaultCollations, UTF8MB4: b.Compatibility.Collation()}
	return own.Or(b.EarlierCollations).Or(settings)
}

// FollowCompatibility calls apply with the current settings, and again before a schema with other settings becomes current. The
// calls do not overlap. It must be called before Run and before any schema change.
func (c *Catalog) FollowCompatibility(apply func(compat.Settings)) {
	c.onCompatibility = apply
	apply(c.Current().Compatibility)
}
