package mysqlimport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/internal/sqlquote"
)

// startReplication makes the cluster replicate from the source, starting at the position of the copied snapshot.
func (c *copier) startReplication(ctx context.Context, at position) error {
	t, err := readTopology(ctx, c.from, c.to)
	if err != nil {
		return err
	}
	obsolete, err := t.obsoleteChannels(c.result.Databases)
	if err != nil {
		return err
	}
	c.result.Channel = t.newChannelName(c.result.Databases, obsolete)
	host, port, err := net.SplitHostPort(c.Source.Server.Addr)
	if err != nil {
		return err
	}
	options := []string{
		"SOURCE_HOST = " + quoteText(host), "SOURCE_PORT = " + port,
		"SOURCE_USER = " + quoteText(c.Source.Server.User), "SOURCE_PASSWORD = " + quoteText(c.Source.Server.Passwd),
		"SOURCE_CONNECT_RETRY = 5", "SOURCE_HEARTBEAT_PERIOD = 2",
	}
	// If TLS is only preferred, the channel must use it when the copy did.
	cipher, err := queryRow(ctx, c.from, "SHOW SESSION STATUS LIKE 'Ssl_cipher'")
	if err != nil {
		return fmt.Errorf("source: %w", err)
	}
	switch mode := c.Source.Server.TLSConfig; {
	case mode == "true":
		options = append(options, "SOURCE_SSL = 1", "SOURCE_SSL_VERIFY_SERVER_CERT = 1")
	case mode == "skip-verify" || cipher["Value"] != "":
		options = append(options, "SOURCE_SSL = 1")
	}
	if at.gtids != "" {
		options = append(options, "SOURCE_AUTO_POSITION = 1", "SOURCE_GTID_SET = "+quoteText(at.gtids))
	} else {
		options = append(options, "SOURCE_LOG_FILE = "+quoteText(at.file), "SOURCE_LOG_POS = "+strconv.FormatUint(at.offset, 10))
	}
	var replicated []string
	for _, db := range c.result.Databases {
		replicated = append(replicated, sqlquote.Identifier(db))
	}
	// Their filters and positions must not outlive the copy that they belong to.
	if err := removeChannels(ctx, c.to, obsolete); err != nil {
		return err
	}
	channel := " FOR CHANNEL " + quoteText(c.result.Channel)
	return sqlclient.Exec(ctx, c.to, "CHANGE REPLICATION SOURCE TO "+strings.Join(options, ", ")+channel,
		"CHANGE REPLICATION FILTER REPLICATE_DO_DB = ("+strings.Join(replicated, ", ")+")"+channel, "START REPLICA"+channel)
}

// Lag is the replication lag of the cluster.
type Lag struct {
	Behind time.Duration
	// Reached reports whether the cluster has applied everything up to the requested position.
	Reached bool
}

// replicationLag returns the lag of a channel and whether it has reached position at. It fails if replication has stopped,
// or if the channel is connected to another server, whose positions are not comparable.
func replicationLag(ctx context.Context, from *server, to querier, name string, at position) (lag Lag, err error) {
	row, err := readChannel(ctx, to, name)
	if err != nil {
		return lag, err
	}
	switch {
	case row["Last_SQL_Error"] != "":
		return lag, fmt.Errorf("replication has stopped: %s", row["Last_SQL_Error"])
	case row["Replica_IO_Running"] != "Yes" && row["Last_IO_Error"] != "":
		return lag, fmt.Errorf("the cluster cannot read the source's log: %s", row["Last_IO_Error"])
	case row["Replica_IO_Running"] == "No":
		return lag, errors.New("replication is stopped: START REPLICA FOR CHANNEL " + quoteText(name))
	}
	seconds, _ := strconv.Atoi(row["Seconds_Behind_Source"]) // NULL until the channel has connected
	lag.Behind = time.Duration(seconds) * time.Second
	if row["Replica_IO_Running"] != "Yes" { // a new channel is at its position before it has shown that it can read the log
		return lag, nil
	}
	if row.source() != from.identity {
		return lag, row.otherSource("has " + from.identity.String())
	}
	if at.gtids != "" {
		lag.Reached, err = isGTIDSubset(ctx, from, at.gtids, row["Executed_Gtid_Set"])
		return lag, err
	}
	applied, err := row.applied()
	lag.Reached = applied.compare(at) >= 0
	return lag, err
}

// pollInterval is how often the status of a channel is queried.
const pollInterval = 200 * time.Millisecond

// awaitPosition waits until a channel has applied everything up to position at. progress, if not nil, receives the lag after each
// poll.
func awaitPosition(ctx context.Context, from *server, to querier, channel string, at position, progress func(Lag)) error {
	for {
		lag, err := replicationLag(ctx, from, to, channel, at)
		if err != nil || lag.Reached {
			return err
		}
		if progress != nil {
			progress(lag)
		}
		if err := clock.Sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
}

// awaitLogEnd waits until the channels have applied everything that the source has committed so far, and returns that position.
// Without channels it needs no binary log.
func awaitLogEnd(ctx context.Context, from *server, to querier, channels []string, progress func(Lag)) (at position, err error) {
	if len(channels) == 0 {
		return at, nil
	}
	if at, err = logEnd(ctx, from); err != nil {
		return at, err
	}
	for _, name := range channels {
		if err := awaitPosition(ctx, from, to, name, at, progress); err != nil {
			return at, err
		}
	}
	return at, nil
}

// CatchUp waits until the cluster has applied everything that the source had committed at the time of the call.
func CatchUp(ctx context.Context, o Options, channel string, progress func(Lag)) error {
	from, to, err := o.connect(ctx)
	if err != nil {
		return err
	}
	defer from.close()
	defer to.close()
	if err := checkSource(ctx, from, to, channel); err != nil {
		return err
	}
	_, err = awaitLogEnd(ctx, from, to, []string{channel}, progress)
	return err
}
