package mysqlimport

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"github.com/scree-db/scree/internal/sqlquote"
)

// switchTimeout bounds how long the source stays read-only while the cluster catches up.
const switchTimeout = 30 * time.Second

// Switch performs the cutover: it makes the source read-only, waits until the cluster has caught up, and stops replication. It
// returns how long writes were unavailable. If it fails or times out, it makes the source writable again.
func Switch(ctx context.Context, o Options) (paused time.Duration, err error) {
	from, to, err := o.open()
	if err != nil {
		return 0, err
	}
	defer from.Close()
	defer to.Close()
	databases, err := o.Source.databases(ctx, from)
	if err != nil {
		return 0, err
	}
	channel := ChannelOf(databases)
	if _, err := replicationLag(ctx, from, to, channel, Position{}); err != nil {
		return 0, err
	}
	conn, err := from.Conn(ctx)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	begin := time.Now()
	release, err := makeReadOnly(ctx, conn)
	if err == nil {
		err = finishReplication(ctx, conn, to, channel, databases)
	}
	if err != nil {
		return 0, errors.Join(fmt.Errorf("switch aborted; keep writing to the source: %w", err), release())
	}
	return time.Since(begin), nil
}

// makeReadOnly makes the source reject all writes. release undoes that.
func makeReadOnly(ctx context.Context, c *sql.Conn) (release func() error, err error) {
	release = func() error { return nil }
	variable := "super_read_only" // implies read_only
	before, err := queryStrings(ctx, c, "SELECT @@global.super_read_only")
	if isCode(err, codeUnknownVariable) { // MariaDB
		variable = "read_only"
		before, err = queryStrings(ctx, c, "SELECT @@global.read_only")
	}
	if err != nil {
		return release, err
	}
	release = func() error {
		if before[0] != "0" {
			return nil
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), switchTimeout)
		defer cancel()
		return exec(ctx, c, "SET GLOBAL "+variable+" = 0", "SET GLOBAL read_only = 0")
	}
	return release, exec(ctx, c, "SET GLOBAL "+variable+" = 1")
}

// finishReplication waits for the last changes, stops replication, enables the events that were disabled for it, and removes the
// channel.
func finishReplication(ctx context.Context, from *sql.Conn, to *sql.DB, channel string, databases []string) error {
	bounded, cancel := context.WithTimeoutCause(ctx, switchTimeout,
		fmt.Errorf("the cluster did not catch up within %s", switchTimeout))
	defer cancel()
	at, err := position(bounded, from)
	if err != nil {
		return err
	}
	if err := awaitPosition(bounded, from, to, channel, at, nil); err != nil {
		return err
	}
	conn, err := to.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := exec(ctx, conn, "STOP REPLICA FOR CHANNEL "+quoteText(channel)); err != nil {
		return err
	}
	for _, db := range databases {
		events, err := queryStrings(ctx, conn,
			"SELECT event_name FROM information_schema.events WHERE status = 'SLAVESIDE_DISABLED' AND event_schema = "+quoteText(db))
		if err != nil {
			return err
		}
		for _, name := range events {
			if err := exec(ctx, conn, "ALTER EVENT "+sqlquote.Identifier(db)+"."+sqlquote.Identifier(name)+" ENABLE"); err != nil {
				return err
			}
		}
	}
	return exec(ctx, conn, "RESET REPLICA ALL FOR CHANNEL "+quoteText(channel))
}
