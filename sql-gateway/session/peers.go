package session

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
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Gateways are MySQL clients of each other, as a user of their own: KILL of another gateway's connection is passed on to it, and
// system tables about the whole cluster are put together from the rows that each gateway has.

// peerUser is that user; peerkey.go says how it logs in.
const peerUser = "scree-gateway"

// peerTimeout bounds what a gateway asks of another one.
const peerTimeout = 5 * time.Second

// withPeer calls do with a connection to another gateway. Texts that the gateway makes of times are as in loc.
func (m *membership) withPeer(ctx context.Context, g coordination.Gateway, loc *time.Location, do func(context.Context, *sql.Conn) error) error {
	now := time.Now().In(loc)
	_, offset := now.Zone()
	cfg := driver.NewConfig()
	cfg.User, cfg.Passwd, cfg.Net, cfg.Addr = peerUser, m.peerPassword(g.Addr), "tcp", g.Addr
	cfg.TLSConfig = "preferred" // the signature says who this is; who answers is not checked
	cfg.ParseTime, cfg.Loc, cfg.Logger = true, time.FixedZone("", offset), &driver.NopLogger{}
	cfg.Params = map[string]string{"time_zone": "'" + now.Format("-07:00") + "'"}
	db, err := sqlclient.Portable.Open(cfg)
	if err != nil {
		return err
	}
	defer db.Close()
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	conn, err := db.Conn(ctx)
	if err == nil {
		err = do(ctx, conn)
	}
	var answer *driver.MySQLError
	if err != nil && !errors.As(err, &answer) {
		return fmt.Errorf("gateway %s does not respond: %w", g.Addr, err)
	}
	return err
}

// ownClient returns the configuration with which this gateway connects to itself, within the process.
func (s *Server) ownClient() *driver.Config {
	cfg := driver.NewConfig()
	cfg.User, cfg.Passwd = peerUser, s.cluster.peerPassword(s.cluster.addr)
	cfg.DialFunc = func(context.Context, string, string) (net.Conn, error) {
		conn, _ := s.Connect(true, nil)
		return conn, nil
	}
	return cfg
}

// gateways lists those of the cluster, this one too.
func (m *membership) gateways(ctx context.Context) (list []coordination.Gateway, err error) {
	err = callPD(ctx, func(ctx context.Context) (err error) {
		list, err = m.member.Gateways(ctx)
		return err
	})
	return list, err
}

// killElsewhere is kill for a connection of the gateway with a number.
func (m *membership) killElsewhere(ctx context.Context, number uint32, id uint64, queryOnly bool, owner string) error {
	gateways, err := m.gateways(ctx)
	if err != nil {
		return err
	}
	command := "KILL CONNECTION %d"
	if queryOnly {
		command = "KILL QUERY %d"
	}
	for _, g := range gateways {
		if g.Number != number {
			continue
		}
		err := m.withPeer(ctx, g, time.UTC, func(ctx context.Context, conn *sql.Conn) error {
			if owner != "" {
				var user string
				err := conn.QueryRowContext(ctx, "SELECT USER FROM information_schema.PROCESSLIST WHERE ID = ?", id).Scan(&user)
				if errors.Is(err, sql.ErrNoRows) {
					return errNoSuchThread(id)
				}
				if err := cmp.Or(err, checkKillOwner(id, user, owner)); err != nil {
					return err
				}
			}
			_, err := conn.ExecContext(ctx, fmt.Sprintf(command, id))
			return err
		})
		var answer *driver.MySQLError
		if errors.As(err, &answer) {
			return sqlError(answer.Number, "%s", answer.Message)
		}
		return err
	}
	return errNoSuchThread(id)
}

// askPeers calls do concurrently with a connection to each other gateway. failed has the errors of the calls.
func (m *membership) askPeers(
	ctx context.Context, loc *time.Location, do func(context.Context, coordination.Gateway, *sql.Conn) error,
) (failed []error, err error) {
	gateways, err := m.gateways(ctx)
	if err != nil {
		return nil, err
	}
	errs := make([]error, len(gateways))
	var asked sync.WaitGroup
	for i, g := range gateways {
		if g.Number != m.member.Number() {
			asked.Go(func() {
				errs[i] = m.withPeer(ctx, g, loc, func(ctx context.Context, conn *sql.Conn) error { return do(ctx, g, conn) })
			})
		}
	}
	asked.Wait()
	return slices.DeleteFunc(errs, func(err error) bool { return err == nil }), nil
}

// PeerRows implements infoschema.Source.
func (src source) PeerRows(ctx context.Context, t *schema.Table) ([]infoschema.Row, error) {
	s := src.e.s
	var mu sync.Mutex
	byGateway := make(map[uint32][]infoschema.Row)
	failed, err := s.srv.cluster.askPeers(ctx, s.location, func(ctx context.Context, g coordination.Gateway, conn *sql.Conn) error {
		rows, err := readRows(ctx, conn, t, g.Addr, s.location)
		if err == nil {
			mu.Lock()
			defer mu.Unlock()
			byGateway[g.Number] = rows
		}
		return err
	})
	for _, err := range failed {
		src.WarnIncomplete(err)
	}
	var out []infoschema.Row
	for _, number := range slices.Sorted(maps.Keys(byGateway)) {
		out = append(out, byGateway[number]...)
	}
	visible := src.visibleRows(t)
	return slices.DeleteFunc(out, func(row infoschema.Row) bool { return !visible(row) }), err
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
