package mysqlimport

import (
	"context"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/sqlquote"
)

// createUnaddressed creates a channel without an address. The cluster's TTL jobs leave the tables of such a channel alone.
const createUnaddressed = "CHANGE REPLICATION SOURCE TO SOURCE_AUTO_POSITION = 0"

// createChannel creates the channel of the databases, still without an address.
func (c *copier) createChannel() {
	t, obsolete := c.findObsolete()
	if c.err != nil {
		return
	}
	c.result.Channel = t.newChannelName(c.databases, obsolete)
	var replicated []string
	for _, db := range c.databases {
		replicated = append(replicated, sqlquote.Identifier(db))
	}
	// Their filters and positions must not outlive the copy that they belong to.
	c.removeChannels(obsolete)
	channel := " FOR CHANNEL " + quoteText(c.result.Channel)
	c.to.exec(createUnaddressed+channel, "CHANGE REPLICATION FILTER REPLICATE_DO_DB = ("+strings.Join(replicated, ", ")+")"+channel)
}

// startReplication makes the cluster replicate from the source, starting at the position of the copied snapshot.
func (c *copier) startReplication(at position) {
	if c.result.Channel == "" {
		c.createChannel()
	}
	options := c.sourceOptions()
	if at.gtids != "" {
		options = append(options, gtidOptions(at))
	} else {
		options = append(options, "SOURCE_LOG_FILE = "+quoteText(at.file), "SOURCE_LOG_POS = "+strconv.FormatUint(at.offset, 10))
	}
	channel := " FOR CHANNEL " + quoteText(c.result.Channel)
	c.to.exec("CHANGE REPLICATION SOURCE TO "+strings.Join(options, ", ")+channel, "START REPLICA"+channel)
}

// sourceOptions returns the options of CHANGE REPLICATION SOURCE with which a channel connects to the source.
func (m *migration) sourceOptions() []string {
	host, port, err := net.SplitHostPort(m.Source.Server.Addr)
	m.fail(err)
	options := []string{
		"SOURCE_HOST = " + quoteText(host), "SOURCE_PORT = " + port,
		"SOURCE_USER = " + quoteText(m.Source.Server.User), "SOURCE_PASSWORD = " + quoteText(m.Source.Server.Passwd),
		"SOURCE_CONNECT_RETRY = 5", "SOURCE_HEARTBEAT_PERIOD = 2",
	}
	// If TLS is only preferred, the channel must use it when the copy did.
	switch mode := m.Source.Server.TLSConfig; {
	case mode == "true":
		options = append(options, "SOURCE_SSL = 1", "SOURCE_SSL_VERIFY_SERVER_CERT = 1")
	case mode == "skip-verify" || m.from.record("SHOW SESSION STATUS LIKE 'Ssl_cipher'")["Value"] != "":
		options = append(options, "SOURCE_SSL = 1")
	}
	return options
}

// gtidOptions returns the options with which a channel continues after the transactions of a position.
func gtidOptions(at position) string {
	return "SOURCE_AUTO_POSITION = 1, SOURCE_GTID_SET = " + quoteText(at.gtids)
}

// checkNoSkip fails if the next channel to start would skip transactions.
func (c *copier) checkNoSkip() {
	for name, count := range c.to.globals("sql_replica_skip_counter", "sql_slave_skip_counter") {
		if count != "0" {
			c.failf("replication would skip transactions: run SET GLOBAL %s = 0 in the cluster", name)
		}
	}
}

// Lag is the replication lag of the cluster.
type Lag struct {
	Behind time.Duration
	// Reached reports whether the cluster has applied everything up to the requested position.
	Reached bool
}

// replicationLag returns the lag of a channel and whether it has reached position at. It fails if replication has stopped,
// or if the channel is connected to another server, whose positions are not comparable.
func (m *migration) replicationLag(name string, at position) Lag {
	row := m.readChannel(name)
	if row["Replica_IO_Running"] == "Yes" {
		m.disconnected = time.Time{}
	}
	seconds, _ := strconv.Atoi(row["Seconds_Behind_Source"]) // NULL until the channel has connected
	lag := Lag{Behind: time.Duration(seconds) * time.Second}
	switch running := row["Replica_IO_Running"]; {
	case row["Last_SQL_Error"] != "":
		m.failf("replication has stopped: %s", row["Last_SQL_Error"])
	case running != "Yes" && row["Last_IO_Error"] != "":
		if !m.mayReconnect(row) {
			m.failf("the cluster cannot read the source's log: %s", row["Last_IO_Error"])
		}
	case running == "No" && row.isStandby():
		m.failf("replication is stopped: complete an interrupted switch with --switch --force, or else run --standby")
	case running == "No":
		m.failf("replication is stopped: START REPLICA FOR CHANNEL %s", quoteText(name))
	case running != "Yes": // a new channel is at its position before it has shown that it can read the log
	case row.source() != m.from.identity:
		m.fail(row.otherSource("has " + m.from.identity.String()))
	case at.gtids != "":
		lag.Reached = m.isGTIDSubset(at.gtids, row["Executed_Gtid_Set"])
	default:
		lag.Reached = m.applied(row).compare(at) >= 0
	}
	return lag
}

// reconnectTimeout is how long the channel of a standby may take to find another node of its source.
const reconnectTimeout = time.Minute

// mayReconnect reports whether to wait for a channel that has lost its connection.
func (m *migration) mayReconnect(c channel) bool {
	if m.disconnected.IsZero() {
		m.disconnected = time.Now()
	}
	return c.isStandby() && c["Replica_IO_Running"] == "Connecting" && time.Since(m.disconnected) < reconnectTimeout
}

// pollInterval is how often the status of a channel is queried.
const pollInterval = 200 * time.Millisecond

// awaitPosition waits until a channel has applied everything up to position at. progress, if not nil, receives the lag after each
// poll.
func (m *migration) awaitPosition(channel string, at position, progress func(Lag)) {
	for {
		lag := m.replicationLag(channel, at)
		if m.err != nil || lag.Reached {
			return
		}
		if progress != nil {
			progress(lag)
		}
		m.sleep(pollInterval)
	}
}

// awaitLogEnd waits until the channels have applied everything that the source has committed so far, and returns that position.
// Without channels it needs no binary log.
func (m *migration) awaitLogEnd(channels []string, progress func(Lag)) (at position) {
	if len(channels) > 0 {
		at = m.logEnd()
	}
	for _, name := range channels {
		m.awaitPosition(name, at, progress)
	}
	return at
}

// CatchUp waits until the cluster has applied everything that the source had committed at the time of the call.
func CatchUp(ctx context.Context, o Options, channel string, progress func(Lag)) error {
	m := begin(ctx, o)
	defer m.disconnect()
	m.checkSource(channel)
	m.awaitLogEnd([]string{channel}, progress)
	return m.err
}
