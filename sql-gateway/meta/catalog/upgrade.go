package catalog

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// During a rolling upgrade, gateways of several releases run side by side. A gateway that cannot decode one schema record cannot
// load any later schema either, so it loses its lease and all its transactions. A change that an older gateway could not read is
// therefore rejected until the last such gateway has left. Each gateway lists the table properties that it supports in its member
// record.

// incompatibleGatewayError rejects a change that a gateway of an older release could not read.
type incompatibleGatewayError struct {
	gateway string
	unknown []string
}

func (e *incompatibleGatewayError) Error() string {
	return fmt.Sprintf("gateway %s runs an older release, which does not know: %s", e.gateway, strings.Join(e.unknown, ", "))
}

// Unwrap returns the error that is sent to clients.
func (e *incompatibleGatewayError) Unwrap() error {
	return schema.NotSupported("%s while gateway %s runs an older release: upgrade all gateways first",
		strings.Join(e.unknown, ", "), e.gateway)
}

// checkCompatibility rejects a change that needs table properties which another live gateway does not support. It ignores a gateway
// that already cannot read the current schema, because that gateway no longer takes part in the cluster.
func (ch *schemaChanger) checkCompatibility(ctx context.Context, txn Txn, needs []string) error {
	if ch.gateway == "" || len(needs) == 0 {
		return nil
	}
	members, err := membersOf(ctx, txn)
	if err != nil {
		return err
	}
	delete(members, ch.gateway)
	if len(members) == 0 {
		return nil
	}
	now, err := ch.store.TS(ctx)
	if err != nil {
		return err
	}
	for id, m := range members {
		if m.Expires <= now {
			continue
		}
		known, err := ch.supportedProperties(ctx, id, m)
		if err != nil {
			return err
		}
		unknown := slices.DeleteFunc(slices.Clone(needs), func(name string) bool { return slices.Contains(known, name) })
		if len(unknown) > 0 && !ch.schemaUnreadableWith(known) {
			slices.Sort(unknown)
			return &incompatibleGatewayError{id, slices.Compact(unknown)}
		}
	}
	return nil
}

// checkStores rejects a change that needs table properties which a store does not support.
func (ch *schemaChanger) checkStores(ctx context.Context, needs []string) error {
	if ch.computesVectors == nil || !slices.Contains(needs, schema.VectorProperty) {
		return nil
	}
	if ok, err := ch.computesVectors(ctx); err != nil || ok {
		return err
	}
	return schema.NotSupported("%s while a store runs an older release: upgrade all stores first", schema.VectorProperty)
}

// supportedProperties returns the table properties that another gateway supports.
func (ch *schemaChanger) supportedProperties(ctx context.Context, id string, m member) ([]string, error) {
	if m.Knows != nil || ch.registered == nil {
		return m.Knows, nil
	}
	registered, err := ch.registered(ctx, id)
	if err != nil || !registered {
		return nil, err
	}
	return schema.RegisteredProperties(), nil
}

// schemaUnreadableWith reports whether a gateway that supports only the properties in known is unable to read the current schema.
func (ch *schemaChanger) schemaUnreadableWith(known []string) bool {
	unreadable := func(name string) bool { return !slices.Contains(known, name) }
	users := &schema.Table{ID: schema.UsersGuardID}
	return ch.accounts.Accounts().Version > 0 && slices.ContainsFunc(users.Needs(), unreadable) ||
		len(ch.schemas.Current().Policies()) > 0 && unreadable(schema.PolicyProperty) ||
		ch.schemas.Current().SomeTable(func(t *schema.Table) bool { return slices.ContainsFunc(t.GuardedNeeds(), unreadable) })
}

// supportsDescending reports whether all stores and live gateways support descending indexes. An older gateway that joins later
// makes checkCompatibility reject the change, or cannot read the schema and loses its lease.
func (c *Catalog) supportsDescending(ctx context.Context) (bool, error) {
	if c.opts.ScansDescending != nil {
		if ok, err := c.opts.ScansDescending(ctx); err != nil || !ok {
			return false, err
		}
	}
	err := c.CheckGateways(ctx, schema.DescendingProperty)
	if isIncompatibleGateway(err) {
		return false, nil
	}
	return err == nil, err
}

// CheckGateways returns an error if a live gateway does not support a property.
func (c *Catalog) CheckGateways(ctx context.Context, property string) error {
	txn, err := c.store.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	return c.checkCompatibility(ctx, txn, []string{property})
}

// CheckLogged returns an error if a live gateway other than id does not support the binary log. Such a gateway would change the
// schema without logging the change.
func CheckLogged(ctx context.Context, store Store, id string) error {
	txn, err := store.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	members, err := membersOf(ctx, txn)
	if err != nil {
		return err
	}
	now, err := store.TS(ctx)
	if err != nil {
		return err
	}
	for other, m := range members {
		if other != id && m.Expires > now && !slices.Contains(m.Knows, "binary log") {
			return fmt.Errorf("no binary log while gateway %s runs an older release: "+
				"upgrade all gateways first, then start them with --log-bin", other)
		}
	}
	return nil
}

// isIncompatibleGateway reports whether a change was rejected because of a gateway of an older release.
func isIncompatibleGateway(err error) bool {
	return errors.As(err, new(*incompatibleGatewayError))
}

// expiredLeases detects gateways that have permanently lost their schema lease. A gateway cannot load the schema if it came to need
// a later release while the gateway was stalled. The gateway then rewrites its member record continually with a lease that it never
// gets to use, so none of its transactions commit. A healthy gateway rewrites its record only when half of its lease has passed or
// the contents have changed.
type expiredLeases struct {
	log  *slog.Logger
	seen map[string]leaseHistory
}

// leaseHistory is the last member record of a gateway and the number of consecutive leases that it has not used.
type leaseHistory struct {
	record member
	count  int
}

// unusedLeasesMax is the number of consecutive unused leases after which DDL stops waiting for a gateway.
const unusedLeasesMax = 3

// isLost records the latest member record of a gateway and reports whether the gateway has permanently lost its lease.
func (l expiredLeases) isLost(id string, m member) bool {
	last, known := l.seen[id]
	if known && m.Expires == last.record.Expires {
		return last.count >= unusedLeasesMax
	}
	now := leaseHistory{record: m}
	if known && m.equal(last.record) && m.Expires < tso.Add(last.record.Expires, leaseTime/2) {
		now.count = last.count + 1
	}
	if now.count == unusedLeasesMax {
		l.log.Warn("DDL no longer waits for a gateway that cannot load the schema; upgrade or stop it", "gateway", id)
	}
	l.seen[id] = now
	return now.count >= unusedLeasesMax
}
