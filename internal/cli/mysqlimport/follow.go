package mysqlimport

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/sqlquote"
)

// ChannelOf is the name of the channel that follows the source of some databases.
func ChannelOf(databases []string) string {
	name := []rune(strings.ToLower(strings.Join(databases, "_")))
	return string(name[:min(len(name), channelNameMax)])
}

const channelNameMax = 64

// follow has the cluster go on from the state that was copied.
func (c *copier) follow(ctx context.Context, to *sql.Conn, at Position) error {
	c.result.Channel = ChannelOf(c.result.Databases)
	host, port, err := net.SplitHostPort(c.Source.Server.Addr)
	if err != nil {
		return err
	}
	options := []string{
		"SOURCE_HOST = " + quoteText(host), "SOURCE_PORT = " + port, "SOURCE_USER = " + quoteText(c.Source.Server.User), "SOURCE_PASSWORD = " + quoteText(c.Source.Server.Passwd),
		"SOURCE_CONNECT_RETRY = 5", "SOURCE_HEARTBEAT_PERIOD = 2",
	}
	switch c.Source.Server.TLSConfig {
	case "true":
		options = append(options, "SOURCE_SSL = 1", "SOURCE_SSL_VERIFY_SERVER_CERT = 1")
	case "skip-verify":
		options = append(options, "SOURCE_SSL = 1")
	}
	if at.GTIDs != "" {
		options = append(options, "SOURCE_AUTO_POSITION = 1", "SOURCE_GTID_SET = "+quoteText(at.GTIDs))
	} else {
		options = append(options, "SOURCE_LOG_FILE = "+quoteText(at.File), "SOURCE_LOG_POS = "+strconv.FormatUint(at.Pos, 10))
	}
	var replicated []string
	for _, db := range c.result.Databases {
		replicated = append(replicated, sqlquote.Identifier(db))
	}
	channel := " FOR CHANNEL " + quoteText(c.result.Channel)
	return exec(ctx, to, "CHANGE REPLICATION SOURCE TO "+strings.Join(options, ", ")+channel,
		"CHANGE REPLICATION FILTER REPLICATE_DO_DB = ("+strings.Join(replicated, ", ")+")"+channel, "START REPLICA"+channel)
}

// Lag is how far the cluster is behind its source.
type Lag struct {
	Behind time.Duration
	// Reached: everything up to the position that was asked about is applied.
	Reached bool
}

// errNotFollowing says that there is no channel.
var errNotFollowing = errors.New("the cluster does not follow this source")

// lagBehind asks how far a channel is.
func lagBehind(ctx context.Context, from, to querier, channel string, at Position) (lag Lag, err error) {
	row, err := oneRow(ctx, to, "SHOW REPLICA STATUS FOR CHANNEL "+quoteText(channel))
	if err != nil {
		return lag, err
	}
	switch {
	case len(row) == 0:
		return lag, errNotFollowing
	case row["Last_SQL_Error"] != "":
		return lag, fmt.Errorf("replication has stopped: %s", row["Last_SQL_Error"])
	case row["Replica_IO_Running"] == "No" && row["Last_IO_Error"] != "":
		return lag, fmt.Errorf("the cluster cannot read the source's log: %s", row["Last_IO_Error"])
	case row["Replica_IO_Running"] == "No":
		return lag, errors.New("replication is stopped: START REPLICA FOR CHANNEL " + quoteText(channel))
	}
	seconds, _ := strconv.Atoi(row["Seconds_Behind_Source"]) // NULL until it is connected
	lag.Behind = time.Duration(seconds) * time.Second
	if at.GTIDs != "" {
		subset, err := texts(ctx, from, "SELECT GTID_SUBSET("+quoteText(at.GTIDs)+", "+quoteText(row["Executed_Gtid_Set"])+")")
		lag.Reached = len(subset) > 0 && subset[0] == "1"
		return lag, err
	}
	pos, err := strconv.ParseUint(row["Exec_Source_Log_Pos"], 10, 64)
	file := row["Relay_Source_Log_File"]
	lag.Reached = file > at.File || file == at.File && pos >= at.Pos
	return lag, err
}

// pollEvery is how often the state of a channel is asked for.
const pollEvery = 200 * time.Millisecond

// awaitPosition returns when a channel has applied everything up to a position.
func awaitPosition(ctx context.Context, from, to querier, channel string, at Position, tell func(Lag)) error {
	for {
		lag, err := lagBehind(ctx, from, to, channel, at)
		if err != nil || lag.Reached {
			return err
		}
		if tell != nil {
			tell(lag)
		}
		timer := time.NewTimer(pollEvery)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return context.Cause(ctx)
		}
	}
}

// CatchUp returns when the cluster has what the source had when it was called.
func CatchUp(ctx context.Context, o Options, channel string, tell func(Lag)) error {
	from, to, err := o.open()
	if err != nil {
		return err
	}
	defer from.Close()
	defer to.Close()
	conn, err := from.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	at, err := position(ctx, conn)
	if err != nil {
		return err
	}
	return awaitPosition(ctx, conn, to, channel, at, tell)
}

// open connects to both sides.
func (o *Options) open() (from, to *sql.DB, err error) {
	if from, err = open(o.Source.Server); err != nil {
		return nil, nil, err
	}
	if to, err = open(o.Server); err != nil {
		return nil, nil, errors.Join(err, from.Close())
	}
	return from, to, nil
}
