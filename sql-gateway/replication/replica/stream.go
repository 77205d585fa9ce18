package replica

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/go-mysql-org/go-mysql/client"
	binlog "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/shopspring/decimal"
)

func init() { decimal.MarshalJSONWithoutQuotes = true } // go-mysql writes decimals in JSON documents with it

// Stream gives the transactions of a source in their order.
type Stream interface {
	// Next waits for the next transaction, or a part of it. One that is empty tells how far the log goes.
	Next(ctx context.Context) (*Transaction, error)
	// Read is how far the log has been read.
	Read() Position
	// Server names the source: its server_id, and its server_uuid if it has one.
	Server() (id uint32, uuid string)
	Close()
}

// Dial connects to a channel's source, and reads on from a position.
type Dial func(ctx context.Context, ch *Channel, from Position) (Stream, error)

// eventsAhead is how many events are read ahead.
const eventsAhead = 256

// logStream is the Stream of a real source.
type logStream struct {
	syncer *replication.BinlogSyncer
	events *replication.BinlogStreamer
	assembler
	server server

	mu   sync.Mutex
	read Position
	told Position // in the last transaction

	ready []*Transaction // that Next gives next
}

// server is what a source says of itself.
type server struct {
	id    uint32
	uuid  string
	maria bool
}

// DialSource is the Dial for servers. Transactions that are larger than partBytes in the log come in parts.
func DialSource(log *slog.Logger, partBytes int) Dial {
	return func(ctx context.Context, ch *Channel, from Position) (Stream, error) {
		server, from, err := examine(ctx, ch, from)
		if err != nil {
			return nil, err
		}
		cfg := replication.BinlogSyncerConfig{
			ServerID: ch.ServerID, Flavor: binlog.MySQLFlavor, Host: ch.Host, Port: ch.Port, User: ch.User, Password: ch.Password, TLSConfig: tlsOf(ch),
			TimestampStringLocation: time.UTC, UseDecimal: true, UseFloatWithTrailingZero: true, VerifyChecksum: true, DisableRetrySync: true, DiscardGTIDSet: true,
			HeartbeatPeriod: time.Duration(ch.Heartbeat * float64(time.Second)), ReadTimeout: readTimeout(ch), EventCacheCount: eventsAhead,
			Logger: slog.New(quietly{log.Handler()}),
		}
		if server.maria {
			cfg.Flavor, cfg.FillZeroLogPos = binlog.MariaDBFlavor, true
		}
		s := &logStream{syncer: replication.NewBinlogSyncer(cfg), assembler: *newAssembler(&ch.Filter, ch.IgnoreServers, from, partBytes), server: server, read: from, told: from}
		if server.maria && from.GTIDs != "" || ch.AutoPosition {
			var set binlog.GTIDSet
			if set, err = binlog.ParseGTIDSet(cfg.Flavor, from.GTIDs); err == nil {
				s.events, err = s.syncer.StartSyncGTID(set)
			}
		} else {
			s.events, err = s.syncer.StartSync(binlog.Position{Name: from.File, Pos: from.Pos})
		}
		if err != nil {
			s.syncer.Close()
			return nil, err
		}
		return s, nil
	}
}

// readTimeout is the silence after which a source is taken for dead.
func readTimeout(ch *Channel) time.Duration {
	return max(time.Duration(3*ch.Heartbeat*float64(time.Second)), 10*time.Second)
}

func tlsOf(ch *Channel) *tls.Config {
	if !ch.TLS {
		return nil
	}
	return &tls.Config{ServerName: ch.Host, InsecureSkipVerify: !ch.VerifyCert, MinVersion: tls.VersionTLS12}
}

// examine asks a source who it is, and whether its log will do. MariaDB's logs are read by GTIDs: it knows those of a position.
func examine(ctx context.Context, ch *Channel, from Position) (is server, _ Position, err error) {
	conn, err := client.ConnectWithContext(ctx, ch.Addr(), ch.User, ch.Password, "", connectTimeout, func(c *client.Conn) error {
		c.SetTLSConfig(tlsOf(ch))
		return nil
	})
	if err != nil {
		return is, from, err
	}
	defer conn.Close()
	is.maria = strings.Contains(conn.GetServerVersion(), "MariaDB")
	format, err := ask(conn, "SELECT @@global.binlog_format")
	if err != nil {
		return is, from, err
	}
	if format == "STATEMENT" {
		return is, from, errStatementFormat("none yet, binlog_format is STATEMENT")
	}
	id, err := ask(conn, "SELECT @@global.server_id")
	if err != nil {
		return is, from, err
	}
	number, err := strconv.ParseUint(id, 10, 32)
	if err != nil {
		return is, from, fmt.Errorf("server_id of the source: %w", err)
	}
	is.id = uint32(number)
	switch {
	case !is.maria:
		is.uuid, err = ask(conn, "SELECT @@global.server_uuid")
	case from.GTIDs == "" && from.File != "" && !ch.AutoPosition:
		from.GTIDs, err = ask(conn, fmt.Sprintf("SELECT BINLOG_GTID_POS('%s', %d)", binlog.Escape(from.File), from.Pos))
	}
	return is, from, err
}

const connectTimeout = 10 * time.Second

func ask(conn *client.Conn, query string) (string, error) {
	res, err := conn.Execute(query)
	if err != nil {
		return "", err
	}
	defer res.Close()
	return res.GetString(0, 0)
}

// Next implements Stream.
func (s *logStream) Next(ctx context.Context) (*Transaction, error) {
	for {
		if len(s.ready) > 0 {
			t := s.ready[0]
			s.ready = s.ready[1:]
			return t, nil
		}
		e, err := s.events.GetEvent(ctx)
		if err != nil {
			return nil, err
		}
		if _, idle := e.Event.(*replication.HeartbeatEvent); idle {
			if at := s.Read(); at != s.told { // such as that of a new file
				s.told = at
				return s.end(&replication.EventHeader{LogPos: at.Pos}), nil
			}
			continue
		}
		t, err := s.add(e)
		s.ready, s.parts = s.parts, nil
		s.mu.Lock()
		s.read.File = s.file
		if e.Header.LogPos > 0 {
			s.read.Pos = e.Header.LogPos
		}
		if t != nil {
			s.told = s.read
		}
		s.mu.Unlock()
		if err != nil {
			return nil, err
		}
		if t != nil {
			s.ready = append(s.ready, t)
		}
	}
}

// Read implements Stream.
func (s *logStream) Read() Position {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.read
}

// Server implements Stream.
func (s *logStream) Server() (id uint32, uuid string) { return s.server.id, s.server.uuid }

// Close implements Stream.
func (s *logStream) Close() { s.syncer.Close() }

// quietly leaves out what the library reports of its work. Errors come back from its functions, too.
type quietly struct{ slog.Handler }

// Enabled implements slog.Handler.
func (quietly) Enabled(_ context.Context, level slog.Level) bool { return level > slog.LevelError }
