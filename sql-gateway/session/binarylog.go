package session

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/replication/binlog"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// RegisterReplica implements wire.Session.
func (s *Session) RegisterReplica(_ context.Context, r wire.Replica) error {
	if !s.access().Has(account.ReplicationSlave) {
		return privilege.Lacks("REPLICATION SLAVE")
	}
	s.process.setReplica(&binlog.Replica{
		Server: r.Server, Host: r.Host, Port: r.Port, UUID: s.replicaVar("replica_uuid", "slave_uuid"),
	})
	return nil
}

// DumpBinaryLog implements wire.Session.
func (s *Session) DumpBinaryLog(ctx context.Context, req *wire.DumpRequest, w *wire.EventWriter) error {
	if !s.access().Has(account.ReplicationSlave) {
		return privilege.Lacks("REPLICATION SLAVE")
	}
	log := s.srv.replication.changes
	if log == nil {
		return dumpError(binlog.Error("Binary log is not open: " + changes.ErrOff.Error()))
	}
	wanted, err := s.dumpRequest(req, log)
	if err != nil {
		return dumpError(err)
	}
	command := "Binlog Dump"
	if wanted.ByGTID {
		command = "Binlog Dump GTID"
	}
	ctx = s.process.startDump(ctx, command)
	defer s.process.end()
	err = binlog.Serve(ctx, log, s.srv.replication.logSource(), wanted, w)
	if cause := context.Cause(ctx); cause != nil {
		return errors.Join(cause, wire.ErrNoAnswer) // the replica reconnects, to this gateway or another
	}
	return dumpError(err)
}

// dumpError converts a binlog.Error, which means an invalid dump request, to the error that replicas treat as fatal. Other errors
// are returned unchanged; replicas retry after those.
func dumpError(err error) error {
	var refused binlog.Error
	if !errors.As(err, &refused) {
		return err
	}
	return &mysql.SQLError{Code: mysql.ErrMasterFatalErrorReadingBinlog, State: mysql.DefaultMySQLState, Message: refused.Error()}
}

// logSource returns the server identity that binary log events carry.
func (r *replication) logSource() binlog.Source {
	out := binlog.Source{Server: uint32(r.globals.Int("server_id")), Version: r.version}
	if log := r.changes; log != nil {
		out.UUID = log.UUID()
	}
	return out
}

// replicaVar returns the value of the first of the named user variables that is set, or "" if none is. Replicas pass options in
// such variables, under a current or a legacy name.
func (s *Session) replicaVar(names ...string) string {
	for _, name := range names {
		if v, ok := s.userVars[name]; ok && !v.val.IsNull() {
			return string(v.val.AppendText(nil, v.ft))
		}
	}
	return ""
}

// isMariaDBServer reports whether a reader that announces MariaDB's capabilities is a MariaDB server. Libraries such as Canal and
// python-mysql-replication announce them to every source. Unlike those, a server always registers, has no UUID, and connects
// with MariaDB's own client.
func (s *Session) isMariaDBServer() bool {
	client := s.conn.Attributes()["_client_name"]
	return s.process.isRegisteredReplica() && s.replicaVar("replica_uuid", "slave_uuid") == "" &&
		(client == "" || client == "libmariadb" || client == "libmysql")
}

// dumpRequest builds a binary log request from the dump command and the user variables that the replica has set.
func (s *Session) dumpRequest(req *wire.DumpRequest, log changes.Log) (*binlog.Request, error) {
	out := &binlog.Request{
		ByGTID: req.GTIDs != nil, File: req.File, Offset: req.Position,
		NonBlocking: req.Flags&wire.DumpNonBlocking != 0, HeartbeatV2: req.Flags&wire.DumpHeartbeatV2 != 0,
	}
	if s.replicaVar("mariadb_slave_capability") != "" {
		out.HeartbeatV2 = false // in MariaDB's protocol, the same flag asks for ANNOTATE_ROWS events
		out.MariaDB = !out.ByGTID && s.isMariaDBServer()
	}
	if nanos, err := strconv.ParseFloat(s.replicaVar("source_heartbeat_period", "master_heartbeat_period"), 64); err == nil {
		out.Heartbeat = time.Duration(nanos)
	}
	switch strings.ToUpper(s.replicaVar("source_binlog_checksum", "master_binlog_checksum")) {
	case "CRC32":
		out.Checksum = true
	case "NONE": // the replica supports checksums and expects none on the first event
	default:
		return nil, binlog.Error("Replica can not handle replication events with the checksum that source is configured to log")
	}
	if req.GTIDs == nil {
		return out, nil
	}
	var err error
	out.Have, err = binlog.ReadGTIDs(req.GTIDs, log.UUID())
	return out, err
}

// LogMoment implements show.Source. Inside a transaction it returns the log position of the transaction's snapshot, because a dump
// taken in that transaction must be followed by the log from that position.
func (src source) LogMoment(ctx context.Context) (binlog.Moment, error) {
	e, log := src.e, src.Changes()
	if !e.s.txn.Underway() {
		now, err := e.s.srv.client.TS(ctx)
		if err != nil {
			return binlog.Moment{}, err
		}
		return binlog.At(ctx, log, now)
	}
	txn, err := e.reads.Transaction(ctx) // BEGIN defers opening the transaction to the first read
	if err != nil {
		return binlog.Moment{}, err
	}
	ts := txn.SnapshotTS()
	if txn.Snapshot != nil {
		ts = txn.Snapshot.TS
	}
	return binlog.At(ctx, log, ts)
}

// LogWriter implements show.Source.
func (src source) LogWriter() binlog.Source { return src.e.s.srv.replication.logSource() }

// Replicas implements show.Source.
func (src source) Replicas() (out []binlog.Replica) {
	for _, s := range src.e.s.srv.conns.all() {
		if r := s.process.dumpingReplica(); r != nil {
			out = append(out, *r)
		}
	}
	return out
}
