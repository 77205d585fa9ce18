package session

import (
	"context"
	"errors"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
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
	s.process.SetReplica(&binlog.Replica{
		Server: r.Server, Host: r.Host, Port: r.Port, UUID: s.logClient().UUID(),
	})
	return nil
}

// DumpBinaryLog implements wire.Session.
func (s *Session) DumpBinaryLog(ctx context.Context, req *wire.DumpRequest, w *wire.EventWriter) error {
	if !s.access().Has(account.ReplicationSlave) {
		return privilege.Lacks("REPLICATION SLAVE")
	}
	log := s.gw.Changes
	if log == nil {
		return binlog.ForClient(binlog.Error("Binary log is not open: " + changes.ErrOff.Error()))
	}
	wanted, err := s.logClient().Request(req, log)
	if err != nil {
		return binlog.ForClient(err)
	}
	command := "Binlog Dump"
	if wanted.ByGTID {
		command = "Binlog Dump GTID"
	}
	ctx = s.process.StartDump(ctx, command)
	defer s.process.End()
	err = binlog.Serve(ctx, log, s.gw.logSource(), wanted, w)
	if cause := context.Cause(ctx); cause != nil {
		return errors.Join(cause, wire.ErrNoAnswer) // the replica reconnects, to this gateway or another
	}
	return binlog.ForClient(err)
}

// logSource returns the server identity that binary log events carry. Readers derive the format of events from the version, so it
// does not follow server-version.
func (g *Gateway) logSource() binlog.Source {
	out := binlog.Source{Server: uint32(g.Globals.Int("server_id")), Version: compat.Version("", g.Release)}
	if log := g.Changes; log != nil {
		out.UUID = log.UUID()
	}
	return out
}

// LogMoment implements show.Source. Inside a transaction it returns the log position of the transaction's snapshot, because a dump
// taken in that transaction must be followed by the log from that position.
func (src source) LogMoment(ctx context.Context) (binlog.Moment, error) {
	e, log := src.e, src.Changes()
	if !e.s.txn.Underway() {
		now, err := e.s.gw.Client.TS(ctx)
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
func (src source) LogWriter() binlog.Source { return src.e.s.gw.logSource() }

// Replicas implements show.Source.
func (src source) Replicas() []binlog.Replica { return src.e.s.gw.Connections.Replicas() }

// logClient describes the session's client as a reader of the binary log.
func (s *Session) logClient() binlog.Client {
	return binlog.Client{
		Library: s.conn.Attributes()["_client_name"], Version: s.conn.Attributes()["_client_version"],
		Registered: s.process.IsRegisteredReplica(),
		Variable:   func(name string) (string, bool) { return s.userVar(name).text() },
	}
}
