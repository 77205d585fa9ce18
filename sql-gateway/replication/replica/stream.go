package replica

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"time"

	binlog "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Stream yields the transactions of a source in order.
type Stream interface {
	// Next waits for the next transaction or part of a transaction. An empty transaction only advances the position.
	Next(ctx context.Context) (*Transaction, error)
	// Read returns the position up to which the log has been read.
	Read() Position
	// Idle reports whether the last event was a heartbeat. Next has then returned all transactions before the time complete, which
	// is zero if the source does not send it.
	Idle() (complete time.Time, idle bool)
	// Server returns the source's server_id, and its server_uuid if it has one.
	Server() (id uint32, uuid string)
	// ExpiresRows reports whether the source deletes the expired rows of tables with a TTL.
	ExpiresRows() bool
	// Catalog connects to the source for reading definitions. It may be called concurrently with Next.
	Catalog(ctx context.Context) (SourceCatalog, error)
	Close()
}

// Dial connects to a channel's source and starts reading at a position.
type Dial func(ctx context.Context, ch *Channel, from Position) (Stream, error)

// eventsAhead is the number of events that are read ahead.
const eventsAhead = 256

// logStream is the Stream of a MySQL or MariaDB server. One goroutine calls Next and owns the assembler, delivered and ready. mu
// guards read and heartbeat, so that other goroutines may call Read and Idle.
type logStream struct {
	syncer *replication.BinlogSyncer
	events *decoder
	assembler
	ch         *Channel
	log        *slog.Logger
	server     sourceInfo
	systemZone string // the time zone that corresponds to the source's SYSTEM; empty until a statement needs it
	// indirections is the result of indirectionsOf. It is nil until a statement needs it, and after DDL.
	indirections map[indirection]string
	// skipped has the tables whose writes in statement format have been warned of.
	skipped      map[object]bool
	fingerprints fingerprinter

	mu        sync.Mutex
	read      Position
	heartbeat *replication.EventHeader // nil unless it was the last event
	delivered Position                 // position at the end of the last transaction

	ready []*Transaction // complete, but not yet returned by Next
}

// sourceInfo holds the identity of a source.
type sourceInfo struct {
	id           uint32
	uuid         string
	maria, scree bool
	// caseSensitive is set if lower_case_table_names is 0.
	caseSensitive bool
	defaultEngine string // see Statement.DefaultEngine
}

// DialSource returns the Dial for MySQL and MariaDB servers. Transactions that exceed partBytes in the log are split into parts.
//
// A source ends the dump of a replica when another one registers with the same server ID, which stops the first channel. A copy of
// the cluster has the stored IDs of the original, so each Dial varies them with salt, which must differ between processes.
func DialSource(log *slog.Logger, partBytes int, salt uint32) Dial {
	return func(ctx context.Context, ch *Channel, from Position) (Stream, error) {
		server, from, err := inspectSource(ctx, ch, from)
		if err != nil {
			return nil, err
		}
		cfg := replication.BinlogSyncerConfig{
			ServerID: ch.ServerID ^ salt>>1, Flavor: binlog.MySQLFlavor, Host: ch.hostname(), Port: ch.Port,
			User: ch.User, Password: ch.Password, TLSConfig: tlsOf(ch),
			RawModeEnabled: true, VerifyChecksum: true, DisableRetrySync: true, DiscardGTIDSet: true,
			HeartbeatPeriod: time.Duration(ch.Heartbeat * float64(time.Second)), ReadTimeout: readTimeout(ch), EventCacheCount: eventsAhead,
			Logger: slog.New(quietHandler{log.Handler()}), Option: configureSession,
		}
		if server.maria {
			cfg.Flavor, cfg.FillZeroLogPos = binlog.MariaDBFlavor, true
		} else if server.scree {
			cfg.Option = configureScreeDump
		}
		byGTID, last := server.maria && from.GTIDs != "" || ch.AutoPosition, from.Last
		found, err := logCheck{cfg: cfg, from: from, byPos: !byGTID}.run(ctx, server)
		if err != nil {
			return nil, err
		}
		from.Last = fingerprint{}
		s := &logStream{
			syncer: newSyncer(cfg), assembler: *newAssembler(&ch.Filter, ch.IgnoreServers, from, partBytes),
			ch: ch, log: log.With("channel", ch.Name), server: server, read: from, delivered: from, skipped: make(map[object]bool),
		}
		s.caseSensitive, s.defaultEngine, s.standby = server.caseSensitive, server.defaultEngine, ch.Name == StandbyChannel
		s.fingerprints.current = fingerprint{Seq: last.Seq, ServerID: server.id, ServerUUID: server.uuid}
		if found {
			s.fingerprints.verified = last
		}
		var events *replication.BinlogStreamer
		if byGTID {
			var set binlog.GTIDSet
			if set, err = binlog.ParseGTIDSet(cfg.Flavor, from.GTIDs); err == nil {
				events, err = s.syncer.StartSyncGTID(set)
			}
		} else {
			events, err = s.syncer.StartSync(binlog.Position{Name: from.File, Pos: from.Pos})
		}
		if err != nil {
			s.syncer.Close()
			return nil, err
		}
		s.events = newDecoder(cfg.Flavor, func(ctx context.Context) (*replication.BinlogEvent, error) {
			e, err := events.GetEvent(ctx)
			if err == nil {
				s.fingerprints.observe(s.file, e)
			}
			return e, err
		})
		return s, nil
	}
}

// readTimeout returns how long a source may be silent before it is considered dead.
func readTimeout(ch *Channel) time.Duration {
	return max(time.Duration(3*ch.Heartbeat*float64(time.Second)), 10*time.Second)
}

func tlsOf(ch *Channel) *tls.Config {
	if !ch.TLS {
		return nil
	}
	return &tls.Config{ServerName: ch.hostname(), InsecureSkipVerify: !ch.VerifyCert, MinVersion: tls.VersionTLS12}
}

// inspectSource queries the identity of the source and checks its binlog_format. MariaDB logs are read by GTID, so for MariaDB it
// also converts a file position in from to a GTID set.
func inspectSource(ctx context.Context, ch *Channel, from Position) (info sourceInfo, _ Position, err error) {
	c := connect(ctx, ch)
	defer c.Close()
	if c.value("@@global.binlog_format") == "STATEMENT" || c.err != nil {
		return info, from, cmp.Or(c.err, errStatementFormat("none yet; binlog_format is STATEMENT"))
	}
	version := parseVersion(c.conn.GetServerVersion())
	info.maria, info.scree = version.MariaDB, version.Scree
	id, err := strconv.ParseUint(c.value("@@global.server_id"), 10, 32)
	info.id, info.caseSensitive = uint32(id), c.value("CONCAT(@@global.lower_case_table_names)") == "0"
	if engine := c.value("@@global.default_storage_engine"); !strings.EqualFold(engine, "InnoDB") {
		info.defaultEngine = engine
	}
	switch {
	case !info.maria:
		info.uuid = c.value("@@global.server_uuid")
	case from.GTIDs == "" && from.File != "" && !ch.AutoPosition:
		from.GTIDs = c.value(fmt.Sprintf("BINLOG_GTID_POS('%s', %d)", binlog.Escape(from.File), from.Pos))
	}
	return info, from, cmp.Or(c.err, err)
}

// Next implements Stream.
func (s *logStream) Next(ctx context.Context) (*Transaction, error) {
	for {
		if len(s.ready) > 0 {
			t := s.ready[0]
			s.ready = s.ready[1:]
			if err := s.checkExcludedWrites(ctx, t); err != nil {
				return nil, err
			}
			if err := s.resolveEngine(ctx, t); err != nil {
				return nil, err
			}
			return t, s.resolveSystemZone(ctx, t)
		}
		e, err := s.events.next(ctx)
		if err != nil {
			return nil, err
		}
		if _, idle := e.Event.(*replication.HeartbeatEvent); idle {
			s.noteHeartbeat(e.Header)
			if at := s.Read(); at != s.delivered && s.open == nil { // for example, after a rotation to a new file
				s.delivered = at
				return s.end(&replication.EventHeader{LogPos: at.Pos}), nil
			}
			continue
		}
		t := s.add(e)
		s.ready, s.parts = s.parts, nil
		s.mu.Lock()
		s.read.File, s.heartbeat = s.file, nil
		if e.Header.LogPos > 0 {
			s.read.Pos = e.Header.LogPos
		}
		if t != nil {
			s.delivered = s.read
		}
		s.mu.Unlock()
		if t != nil {
			s.ready = append(s.ready, t)
		}
		for _, t := range s.ready {
			s.fingerprints.stamp(t)
		}
	}
}

func (s *logStream) noteHeartbeat(h *replication.EventHeader) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.server.scree { // nothing else has the position after the transactions that a dump by GTID has left out
		s.read.Pos = max(s.read.Pos, h.LogPos)
	}
	s.heartbeat = h
}

// resolveSystemZone replaces the time zone SYSTEM of a statement, because the gateway's system may have another zone than the
// source's. The log has a time zone only for statements that have used it.
func (s *logStream) resolveSystemZone(ctx context.Context, t *Transaction) (err error) {
	st := t.Statement
	if st == nil || st.TimeZone != "SYSTEM" {
		return nil
	}
	if s.systemZone == "" {
		if s.systemZone, err = systemZoneOf(ctx, s.ch, st.Time); err != nil {
			return err
		}
	}
	if st.TimeZone = s.systemZone; st.TimeZone == "" {
		t.Refused = &sqlerr.Error{
			Code:    mysql.ErrUnknownTimeZone,
			Message: "The system time zone of the source matches no known zone, and a statement depends on it: " + st.Text,
		}
	}
	return nil
}

// Read implements Stream.
func (s *logStream) Read() Position {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.read
}

// Idle implements Stream.
func (s *logStream) Idle() (complete time.Time, idle bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.heartbeat != nil && s.heartbeat.Timestamp != 0 {
		complete = time.Unix(int64(s.heartbeat.Timestamp), 0)
	}
	return complete, s.heartbeat != nil
}

// Server implements Stream.
func (s *logStream) Server() (id uint32, uuid string) { return s.server.id, s.server.uuid }

// ExpiresRows implements Stream.
func (s *logStream) ExpiresRows() bool { return s.server.scree }

// Close implements Stream.
func (s *logStream) Close() { s.syncer.Close() }

// quietHandler drops the log output of go-mysql. Its functions also return the errors that it logs.
type quietHandler struct{ slog.Handler }

// Enabled implements slog.Handler.
func (quietHandler) Enabled(_ context.Context, level slog.Level) bool { return level > slog.LevelError }
