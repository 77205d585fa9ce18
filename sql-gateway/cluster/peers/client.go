package peers

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	driver "github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/connections"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// peerTimeout bounds what a gateway asks of another one.
const peerTimeout = 5 * time.Second

// withPeer calls do with a connection to another gateway. Texts that the gateway makes of times are as in loc.
func (c *Cluster) withPeer(
	ctx context.Context, g coordination.Gateway, loc *time.Location, do func(context.Context, *sql.Conn) error,
) error {
	now := time.Now().In(loc)
	_, offset := now.Zone()
	cfg := driver.NewConfig()
	cfg.User, cfg.Passwd, cfg.Net, cfg.Addr = connections.PeerUser, c.Password(g.Addr), "tcp", g.Addr
	cfg.TLSConfig = "preferred" // the signature says who this is; only Dial checks who answers
	if c.Dial != nil {
		cfg.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) { return c.Dial(ctx, g.StatusAddr) }
	}
	cfg.ParseTime, cfg.Loc, cfg.Logger = true, time.FixedZone("", offset), &driver.NopLogger{}
	cfg.Params = map[string]string{"time_zone": "'" + now.Format("-07:00") + "'"}
	db, err := sqlclient.Portable.Open(cfg)
	if err != nil {
		return err
	}
	defer db.Close()
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	ctx, stop := c.Member.WhileAlive(ctx, g)
	defer stop()
	conn, err := db.Conn(ctx)
	if err == nil {
		defer conn.Close() // db.Close leaves a connection open that is in use
		err = do(ctx, conn)
	}
	if err != nil && !errors.As(err, new(*driver.MySQLError)) {
		return fmt.Errorf("gateway %s does not respond: %w", g.Addr, cmp.Or(context.Cause(ctx), err))
	}
	return err
}

// Owns reports whether a connection ID is one of this gateway.
func (c *Cluster) Owns(id uint64) bool { return connections.GatewayOf(id) == uint64(c.Member.Number()) }

// Kill is connections.Registry.Kill for a connection of another gateway.
func (c *Cluster) Kill(ctx context.Context, id uint64, queryOnly bool, owner string) error {
	number := connections.GatewayOf(id)
	if number == 0 || number > coordination.NumberMax {
		return connections.NoSuchThread(id)
	}
	gateways, err := c.Gateways(ctx)
	if err != nil {
		return err
	}
	command := "KILL CONNECTION %d"
	if queryOnly {
		command = "KILL QUERY %d"
	}
	for _, g := range gateways {
		if uint64(g.Number) != number {
			continue
		}
		err := c.withPeer(ctx, g, time.UTC, func(ctx context.Context, conn *sql.Conn) error {
			if owner != "" {
				var user string
				err := conn.QueryRowContext(ctx, "SELECT USER FROM information_schema.PROCESSLIST WHERE ID = ?", id).Scan(&user)
				if errors.Is(err, sql.ErrNoRows) {
					return connections.NoSuchThread(id)
				}
				if err := cmp.Or(err, connections.CheckKillOwner(id, user, owner)); err != nil {
					return err
				}
			}
			_, err := conn.ExecContext(ctx, fmt.Sprintf(command, id))
			return err
		})
		if answer, ok := errors.AsType[*driver.MySQLError](err); ok {
			return sqlerr.Errorf(answer.Number, "%s", answer.Message)
		}
		return err
	}
	return connections.NoSuchThread(id)
}

// askPeers calls do concurrently with a connection to each other gateway. failed has the errors of the calls.
func (c *Cluster) askPeers(
	ctx context.Context, loc *time.Location, do func(context.Context, coordination.Gateway, *sql.Conn) error,
) (failed []error, err error) {
	gateways, err := c.Gateways(ctx)
	if err != nil {
		return nil, err
	}
	errs := make([]error, len(gateways))
	var asked sync.WaitGroup
	for i, g := range gateways {
		if g.Number != c.Member.Number() {
			asked.Go(func() {
				errs[i] = c.withPeer(ctx, g, loc, func(ctx context.Context, conn *sql.Conn) error { return do(ctx, g, conn) })
			})
		}
	}
	asked.Wait()
	return slices.DeleteFunc(errs, func(err error) bool { return err == nil }), nil
}

// Exec runs a statement at all other gateways.
func (c *Cluster) Exec(ctx context.Context, statement string) error {
	failed, err := c.askPeers(ctx, time.UTC, func(ctx context.Context, _ coordination.Gateway, conn *sql.Conn) error {
		_, err := conn.ExecContext(ctx, statement)
		return err
	})
	return errors.Join(append(failed, err)...)
}

// Query runs a query at all other gateways, and calls scan for one row at a time. Some gateways may have answered despite an error.
func (c *Cluster) Query(ctx context.Context, query string, scan func(*sql.Rows) error) error {
	var mu sync.Mutex
	failed, err := c.askPeers(ctx, time.UTC, func(ctx context.Context, _ coordination.Gateway, conn *sql.Conn) error {
		rows, err := conn.QueryContext(ctx, query)
		if err != nil {
			return err
		}
		defer rows.Close()
		for err == nil && rows.Next() {
			mu.Lock()
			err = scan(rows)
			mu.Unlock()
		}
		return cmp.Or(err, rows.Err())
	})
	return errors.Join(append(failed, err)...)
}

// Rows returns the other gateways' rows of a table about the cluster, in the order of their numbers, with times in loc. failed has
// the errors of those whose rows are missing.
func (c *Cluster) Rows(ctx context.Context, t *schema.Table, loc *time.Location) (out []infoschema.Row, failed []error, err error) {
	var mu sync.Mutex
	byGateway := make(map[uint32][]infoschema.Row)
	failed, err = c.askPeers(ctx, loc, func(ctx context.Context, g coordination.Gateway, conn *sql.Conn) error {
		rows, err := readRows(ctx, conn, t, g.Addr, loc)
		if err == nil {
			mu.Lock()
			defer mu.Unlock()
			byGateway[g.Number] = rows
		}
		return err
	})
	for _, number := range slices.Sorted(maps.Keys(byGateway)) {
		out = append(out, byGateway[number]...)
	}
	return out, failed, err
}

// readRows reads another gateway's rows of a table about the cluster. It matches the columns by name, because that gateway may be
// of another release. Missing columns are NULL, and INSTANCE is the gateway's address.
func readRows(ctx context.Context, conn *sql.Conn, t *schema.Table, addr string, loc *time.Location) ([]infoschema.Row, error) {
	local := cmp.Or(infoschema.LocalName(t), t.Name)
	res, err := conn.QueryContext(ctx, "SELECT * FROM "+sqlquote.Identifier(t.DB)+"."+sqlquote.Identifier(local))
	if err != nil {
		return nil, err
	}
	defer res.Close()
	names, err := res.Columns()
	if err != nil {
		return nil, err
	}
	columns, received, into := make([]*schema.Column, len(names)), make([]any, len(names)), make([]any, len(names))
	for i, name := range names {
		columns[i], into[i] = t.Column(name), &received[i]
	}
	var out []infoschema.Row
	for res.Next() {
		if err := res.Scan(into...); err != nil {
			return nil, err
		}
		row := make(infoschema.Row, len(t.Columns))
		if local != t.Name {
			row[0] = addr
		}
		for i, v := range received {
			switch value := v.(type) {
			case []byte:
				v = string(value)
			case time.Time:
				v = value.In(loc)
			}
			if columns[i] != nil {
				row[columns[i].Offset] = v
			}
		}
		out = append(out, row)
	}
	return out, res.Err()
}
