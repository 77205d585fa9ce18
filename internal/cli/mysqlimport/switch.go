package mysqlimport

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"github.com/scree-db/scree/internal/sqlquote"
)

// switchLimit bounds the time for which the source is read-only before the cluster has everything.
const switchLimit = 30 * time.Second

// Switch makes the source read-only, waits until the cluster has all of it, and ends the replication. It returns for how long nobody could write. If
// that takes too long, the source is writable again.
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
	if _, err := lagBehind(ctx, from, to, channel, Position{}); err != nil {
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
		err = finish(ctx, conn, to, channel, databases)
	}
	if err != nil {
		return 0, errors.Join(fmt.Errorf("the source is written to as before: %w", err), release())
	}
	return time.Since(begin), nil
}

// makeReadOnly refuses all writes at the source. release takes that back.
func makeReadOnly(ctx context.Context, c *sql.Conn) (release func() error, err error) {
	release = func() error { return nil }
	variable := "super_read_only" // which comes with read_only
	before, err := texts(ctx, c, "SELECT @@global.super_read_only")
	if isCode(err, codeUnknownVariable) { // MariaDB
		variable = "read_only"
		before, err = texts(ctx, c, "SELECT @@global.read_only")
	}
	if err != nil {
		return release, err
	}
	release = func() error {
		if before[0] != "0" {
			return nil
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), switchLimit)
		defer cancel()
		return exec(ctx, c, "SET GLOBAL "+variable+" = 0", "SET GLOBAL read_only = 0")
	}
	return release, exec(ctx, c, "SET GLOBAL "+variable+" = 1")
}

// finish waits for the last changes, and makes the cluster independent of the source.
func finish(ctx context.Context, from *sql.Conn, to *sql.DB, channel string, databases []string) error {
	bounded, cancel := context.WithTimeoutCause(ctx, switchLimit, fmt.Errorf("the cluster did not have the last changes within %s", switchLimit))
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
		events, err := texts(ctx, conn, "SELECT event_name FROM information_schema.events WHERE status = 'SLAVESIDE_DISABLED' AND event_schema = "+quoteText(db))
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
