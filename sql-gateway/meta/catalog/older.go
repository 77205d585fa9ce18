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

// While a cluster is upgraded, gateways of several releases run side by side. One that cannot read a record of the schema can follow no other
// change either: it loses its lease, and with it all its transactions. So what a gateway of an older release cannot read is refused until
// the last of them is gone. Each gateway tells in its member record which properties of tables it knows.

// olderError refuses a change because of what a gateway of an older release would make of it.
type olderError struct {
	gateway string
	unknown []string
}

func (e *olderError) Error() string {
	return fmt.Sprintf("gateway %s runs an older release, which does not know: %s", e.gateway, strings.Join(e.unknown, ", "))
}

// Unwrap gives the error that clients get.
func (e *olderError) Unwrap() error {
	return schema.NotSupported("%s while gateway %s runs an older release: upgrade all gateways first", strings.Join(e.unknown, ", "), e.gateway)
}

// checkOlder refuses a change that writes tables with needs which another gateway does not know. If the schema had such tables before, that
// gateway has no part in the cluster any more.
func (ch *schemaChanger) checkOlder(ctx context.Context, txn Txn, needs []string) error {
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
		known, err := ch.knownTo(ctx, id, m)
		if err != nil {
			return err
		}
		unknown := slices.DeleteFunc(slices.Clone(needs), func(name string) bool { return slices.Contains(known, name) })
		if len(unknown) > 0 && !ch.isClosedTo(known) {
			slices.Sort(unknown)
			return &olderError{id, slices.Compact(unknown)}
		}
	}
	return nil
}

// knownTo names the properties of tables that another gateway knows.
func (ch *schemaChanger) knownTo(ctx context.Context, id string, m member) ([]string, error) {
	if m.Knows != nil || ch.registered == nil {
		return m.Knows, nil
	}
	registered, err := ch.registered(ctx, id)
	if err != nil || !registered {
		return nil, err
	}
	return schema.RegisteredProperties(), nil
}

// isClosedTo reports whether the schema has tables that a gateway cannot read which knows some properties.
func (ch *schemaChanger) isClosedTo(known []string) bool {
	unreadable := func(name string) bool { return !slices.Contains(known, name) }
	users := &schema.Table{ID: schema.UsersGuardID}
	return ch.accounts.Accounts().Version > 0 && slices.ContainsFunc(users.Needs(), unreadable) ||
		len(ch.schemas.Current().Policies()) > 0 && unreadable(schema.PolicyProperty) ||
		ch.schemas.Current().SomeTable(func(t *schema.Table) bool { return slices.ContainsFunc(t.GuardedNeeds(), unreadable) })
}

// CheckLogged refuses a binary log as long as gateways are members, beside the one that asks, that would change the schema without a note in it.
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
			return fmt.Errorf("no binary log while gateway %s runs an older release: upgrade all gateways first, then start them with --log-bin", other)
		}
	}
	return nil
}

// isOlder reports whether a change was refused because of a gateway of an older release.
func isOlder(err error) bool {
	var older *olderError
	return errors.As(err, &older)
}

// lapses tells of other gateways whether they are without their leases for good. A gateway that cannot follow the schema, as that has come to need
// a later release while it hung, writes its record again and again with a lease that it never gets to use: nothing of it commits. Gateways
// that have their leases renew them when half of the time is over, or with something new in their records.
type lapses struct {
	log  *slog.Logger
	seen map[string]lapse
}

// lapse is how many leases in a row a gateway has not used, and its last record.
type lapse struct {
	record member
	count  int
}

// lapsesMax is after how many leases in a row that were not used a gateway is no longer waited for.
const lapsesMax = 3

// isLost notes the record of a gateway, and reports whether that has lost its lease for good.
func (l lapses) isLost(id string, m member) bool {
	last, known := l.seen[id]
	if known && m.Expires == last.record.Expires {
		return last.count >= lapsesMax
	}
	now := lapse{record: m}
	if known && m.equal(last.record) && m.Expires < tso.Add(last.record.Expires, leaseTime/2) {
		now.count = last.count + 1
	}
	if now.count == lapsesMax {
		l.log.Warn("DDL does not wait for a gateway that cannot follow the schema: upgrade or stop it", "gateway", id)
	}
	l.seen[id] = now
	return now.count >= lapsesMax
}
