package session

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	driver "github.com/go-sql-driver/mysql"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Gateways are MySQL clients of each other, as a user of their own: KILL of another gateway's connection is passed on to it, and
// tables of information_schema about the whole cluster are put together from the rows that each gateway has.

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

// peerRows reads a table about a gateway at all others. Gateways that cannot be asked are left out, with a warning.
func (src source) peerRows(ctx context.Context, t *schema.Table) ([]infoschema.Row, error) {
	gateways, err := src.e.s.srv.cluster.gateways(ctx)
	if err != nil {
		return nil, err
	}
	rows, errs := make([][]infoschema.Row, len(gateways)), make([]error, len(gateways))
	var asked sync.WaitGroup
	for i, g := range gateways {
		if g.Number == src.e.s.srv.cluster.member.Number() {
			continue
		}
		asked.Go(func() {
			errs[i] = src.e.s.srv.cluster.withPeer(ctx, g, src.e.s.location, func(ctx context.Context, conn *sql.Conn) (err error) {
				rows[i], err = readRows(ctx, conn, t, g.Addr, src.e.s.location)
				return err
			})
		})
	}
	asked.Wait()
	visible := src.visibleRows(t)
	var out []infoschema.Row
	for i, err := range errs {
		if err != nil {
			src.e.s.warn("Warning", mysql.ErrUnknown, err.Error())
			continue
		}
		out = append(out, slices.DeleteFunc(rows[i], func(row infoschema.Row) bool { return !visible(row) })...)
	}
	return out, nil
}

// readRows reads a table, all of whose columns but the first one, the gateway's address, are in a table of the gateway's own.
func readRows(ctx context.Context, conn *sql.Conn, t *schema.Table, addr string, loc *time.Location) ([]infoschema.Row, error) {
	names := make([]string, len(t.Columns)-1)
	for i, c := range t.Columns[1:] {
		names[i] = c.Name
	}
	res, err := conn.QueryContext(ctx, fmt.Sprintf("SELECT `%s` FROM information_schema.`%s`", strings.Join(names, "`, `"), infoschema.LocalName(t)))
	if err != nil {
		return nil, err
	}
	defer res.Close()
	var out []infoschema.Row
	for res.Next() {
		row := make(infoschema.Row, len(t.Columns))
		into := make([]any, len(names))
		row[0] = addr
		for i := range into {
			into[i] = &row[i+1]
		}
		if err := res.Scan(into...); err != nil {
			return nil, err
		}
		for i, v := range row {
			switch v := v.(type) {
			case []byte:
				row[i] = string(v)
			case time.Time:
				row[i] = v.In(loc)
			}
		}
		out = append(out, row)
	}
	return out, res.Err()
}
