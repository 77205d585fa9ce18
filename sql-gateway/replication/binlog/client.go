package binlog

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// Client describes the connection of a reader of the log.
type Client struct {
	// Variable returns a user variable of the connection, and false if it is NULL.
	Variable func(name string) (string, bool)
	// Library and Version are the connection attributes _client_name and _client_version.
	Library, Version string
	// Registered reports whether the client has sent COM_REGISTER_SLAVE.
	Registered bool
}

// UUID returns the server_uuid that the client has announced, or "".
func (c Client) UUID() string { return c.option("replica_uuid", "slave_uuid") }

// option returns the value of the first of the named user variables that is set, or "" if none is. Replicas pass options in
// such variables, under a current or a legacy name.
func (c Client) option(names ...string) string {
	for _, name := range names {
		if val, ok := c.Variable(name); ok {
			return val
		}
	}
	return ""
}

// isMariaDBServer reports whether a reader that announces MariaDB's capabilities is a MariaDB server. Libraries such as Canal and
// python-mysql-replication announce them to every source. Unlike those, a server always registers, has no UUID, and connects
// with MariaDB's own client.
func (c Client) isMariaDBServer() bool {
	return c.Registered && c.UUID() == "" && (c.Library == "" || c.Library == "libmariadb" || c.Library == "libmysql")
}

// Request builds a binary log request from the dump command and the user variables that the replica has set.
func (c Client) Request(req *wire.DumpRequest, log changes.Log) (*Request, error) {
	out := &Request{
		ByGTID: req.GTIDs != nil, File: req.File, Offset: req.Position,
		NonBlocking: req.Flags&wire.DumpNonBlocking != 0, HeartbeatV2: req.Flags&wire.DumpHeartbeatV2 != 0,
		HeartbeatTime: c.option("scree_heartbeat_time") == "1",
	}
	if c.option("mariadb_slave_capability") != "" {
		out.HeartbeatV2 = false // in MariaDB's protocol, the same flag asks for ANNOTATE_ROWS events
		out.MariaDB = !out.ByGTID && c.isMariaDBServer()
	}
	out.Vectors = c.vectorForm(out.MariaDB)
	if nanos, err := strconv.ParseFloat(c.option("source_heartbeat_period", "master_heartbeat_period"), 64); err == nil {
		out.Heartbeat = time.Duration(nanos)
	}
	switch strings.ToUpper(c.option("source_binlog_checksum", "master_binlog_checksum")) {
	case "CRC32":
		out.Checksum = true
	case "NONE": // the replica supports checksums and expects none on the first event
	default:
		return nil, Error("Replica can not handle replication events with the checksum that source is configured to log")
	}
	if req.GTIDs == nil {
		return out, nil
	}
	var err error
	out.Have, err = ReadGTIDs(req.GTIDs, log.UUID())
	return out, err
}

// ForClient converts an Error, which means an invalid dump request, to the error that replicas treat as fatal. Other errors
// are returned unchanged; replicas retry after those.
func ForClient(err error) error {
	var refused Error
	if !errors.As(err, &refused) {
		return err
	}
	return &mysql.SQLError{Code: mysql.ErrMasterFatalErrorReadingBinlog, State: mysql.DefaultMySQLState, Message: refused.Error()}
}
