package wire

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/internal/net/direct"
)

// Backend is the server behind connections.
type Backend interface {
	// Version is the server version of the greeting, such as "8.4.0-Scree-v0.9.0".
	Version() string
	// GreetingCollation is the ID of the server's collation in the greeting.
	GreetingCollation() uint8
	// TLS configures encrypted connections; nil: there are none.
	TLS() *tls.Config
	// ConnectTimeout bounds the time that a client may take for each step of its login.
	ConnectTimeout() time.Duration
	// Account finds the account of a client; ok is false for an unknown user.
	Account(user, host string) (account Account, ok bool)
	// Login decides about a client after its password was checked. An error refuses it.
	Login(ctx context.Context, l *Login) error
	// Open starts the session of an authenticated connection. An error goes to the client and ends the connection.
	Open(ctx context.Context, c *Conn) (Session, error)
}

// Session executes one connection's commands, one at a time. An error becomes an ERR packet: as it is if there is an
// *mysql.SQLError in its chain, as error 1105 otherwise.
type Session interface {
	// Query runs a text of one or more statements.
	Query(ctx context.Context, text string, w *Writer) error
	// Prepare prepares one statement.
	Prepare(ctx context.Context, text string) (Statement, error)
	// Use changes the current database.
	Use(ctx context.Context, db string) error
	// Columns lists a table's columns for COM_FIELD_LIST, with their defaults: those whose names match a LIKE pattern, or all without.
	Columns(ctx context.Context, table, pattern string) ([]Column, error)
	// Statistics is the line that COM_STATISTICS answers.
	Statistics() string
	// Kill ends another connection.
	Kill(ctx context.Context, connection uint64) error
	// Reset rolls back and brings variables back to their defaults (COM_RESET_CONNECTION, COM_CHANGE_USER).
	Reset(ctx context.Context) error
	// Status are the SERVER_STATUS_ flags of transaction and autocommit.
	Status() uint16
	// Timeouts bound the waiting for the client.
	Timeouts() Timeouts
	// MaxPacket is the session's max_allowed_packet in bytes.
	MaxPacket() int
	// ReserveCommand waits for the memory of a large command, when all of it has arrived, and before it is loaded.
	ReserveCommand(ctx context.Context, c LargeCommand) error
	// EndCommand follows each command, also one that was refused. abandoned is set if its client has disconnected meanwhile.
	EndCommand(abandoned bool)
	// ResultCollation is the MySQL id of the collation that text in results is described with; 0: each column's own.
	ResultCollation() uint16
	// VectorsAsText reports whether results have the text of vectors instead of their bytes.
	VectorsAsText() bool
	// Location is the time zone that a time with an offset is brought to.
	Location() *time.Location
	// Buffer makes the buffer for a cursor's rows, of the given types.
	Buffer(types []*tipb.FieldType) RowBuffer
	// RegisterReplica notes who will read the binary log on this connection.
	RegisterReplica(ctx context.Context, r Replica) error
	// DumpBinaryLog sends events until ctx ends, or the reader has all that it waits for.
	DumpBinaryLog(ctx context.Context, req *DumpRequest, w *EventWriter) error
	Close()
}

// Statement is a prepared statement.
type Statement interface {
	NumParams() int
	// ParamTypes are those of the columns or expressions that parameters are compared with or become; nil where there is none.
	// The caller must not modify the result.
	ParamTypes() []*tipb.FieldType
	// Columns describes the result set, if the statement has one and it is known; clients get them again at execution.
	Columns() []Column
	// Execute runs the statement. args live until it returns.
	Execute(ctx context.Context, args []Param, w *Writer) error
	Close()
}

// Param is the value of a ? marker.
type Param struct {
	Value datum.Datum
	Type  *tipb.FieldType
}

// Conn is one client connection. All methods but ID and the accessors belong to the goroutine that runs Serve.
type Conn struct {
	id      uint64
	net     *socket
	io      *packets
	spooler *Spooler
	backend Backend
	log     *slog.Logger
	version string
	salt    []byte

	client    net.Addr // the peer, or the client that it names; constant after the greeting
	fromProxy bool     // the peer may name a client; see TrustProxies

	tls     *tls.Conn // nil: not encrypted
	hello   *hello
	account Account
	session Session
	encoder rowEncoder // of the last result
	text    textForm   // of the last result that had one for all columns
	relay   *Relay     // nil: the client speaks MySQL itself

	stmts  map[uint32]*statement
	nextID uint32
	call   executeCall
}

// NewConn makes the server side of a connection. id must be unique among the server's connections.
func NewConn(id uint64, nc net.Conn, b Backend, log *slog.Logger) *Conn {
	s := newSocket(direct.Wrap(nc))
	return &Conn{
		id: id, net: s, io: newPackets(s, handshakeLimit), spooler: new(Spooler), backend: b, log: log,
		version: b.Version(), client: nc.RemoteAddr(), stmts: make(map[uint32]*statement),
	}
}

// ID is the connection id of the greeting.
func (c *Conn) ID() uint64 { return c.id }

// User is the authenticated user's name.
func (c *Conn) User() string { return c.hello.user }

// Account is the account that the client has logged in to.
func (c *Conn) Account() Account { return c.account }

// TLS describes the encryption; nil: there is none.
func (c *Conn) TLS() *tls.ConnectionState {
	if c.relay != nil {
		return c.relay.TLS
	}
	if c.tls == nil {
		return nil
	}
	state := c.tls.ConnectionState()
	return &state
}

// Host is the client's address without the port.
func (c *Conn) Host() string {
	host, _, err := net.SplitHostPort(c.RemoteAddr())
	if err != nil {
		return "localhost"
	}
	return host
}

// RemoteAddr is the client's address.
func (c *Conn) RemoteAddr() string { return c.client.String() }

// Traffic is the number of bytes that came from the client, and went to it. Any goroutine may call it.
func (c *Conn) Traffic() *Traffic { return &c.net.traffic }

// CountIn makes the connection add its traffic to total as well. Call it before Serve.
func (c *Conn) CountIn(total *Traffic) { c.net.total = total }

// DB is the database that the client asked for when it connected.
func (c *Conn) DB() string { return c.hello.db }

// Collation is the MySQL id of the client's collation.
func (c *Conn) Collation() uint16 { return c.hello.collation }

// Attributes are the connection attributes; do not change them.
func (c *Conn) Attributes() map[string]string { return c.hello.attrs }

// Has reports whether the client set a capability flag.
func (c *Conn) Has(capability uint32) bool { return c != nil && c.hello.caps&capability != 0 }

// Interrupt makes the connection's next read or write fail. Any goroutine may call it.
func (c *Conn) Interrupt() error { return c.net.Close() }

// Leave ends the connection as soon as it waits for a command outside of a transaction. Any goroutine may call it.
func (c *Conn) Leave() { c.net.leave(leaveFree) }

// Dismiss ends the connection as soon as it waits for a command. Any goroutine may call it.
func (c *Conn) Dismiss() { c.net.leave(leaveNow) }

// Serve runs the connection until the client leaves, the stream breaks or ctx ends, and closes it. A client that just
// goes away is not an error.
func (c *Conn) Serve(ctx context.Context) error {
	defer c.net.Close()
	stop := context.AfterFunc(ctx, func() { c.net.Close() })
	defer stop()
	defer c.endTLS()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	c.net.gone = func() { cancel(errClientGone) }
	err := c.handshake(ctx)
	if c.session != nil { // even if the client has left before the last packet of its login
		defer c.session.Close()
	}
	if err != nil {
		return quiet(err)
	}
	defer c.closeStatements()
	if z, ok := c.io.w.(*compressed); ok {
		defer c.discard(&z.large)
	}
	return quiet(c.commands(ctx))
}

// quiet drops the errors by which a connection normally ends.
func quiet(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, net.ErrClosed) || errors.Is(err, errQuit) ||
		errors.Is(err, errIdle) {
		return nil
	}
	if errors.As(err, new(*net.OpError)) {
		return nil
	}
	return err
}

// beginLoginStep restarts the connect timeout, so that the server's own work, such as generating its RSA key, does not use it up.
func (c *Conn) beginLoginStep() error {
	return c.net.SetDeadline(time.Now().Add(c.backend.ConnectTimeout()))
}

func (c *Conn) handshake(ctx context.Context) error {
	if err := c.beginLoginStep(); err != nil {
		return err
	}
	var err error
	if c.salt, err = newSalt(); err != nil {
		return err
	}
	b, err := c.greet(ctx)
	if err != nil {
		return c.protocolError(err)
	}
	if c.hello, err = parseHello(b); err != nil {
		return c.protocolError(err)
	}
	if err := c.login(ctx, c.hello); err != nil {
		return err
	}
	if err := c.openSession(ctx); err != nil {
		return err
	}
	c.io.limit = c.session.MaxPacket()
	if err := errors.Join(c.beginLoginStep(), c.sendOK(OK{})); err != nil {
		return err
	}
	if err := c.io.flush(); err != nil {
		return err
	}
	if err := c.startCompression(); err != nil {
		return err
	}
	return c.net.SetDeadline(time.Time{})
}

// openSession watches the client meanwhile, because the backend may delay a login.
func (c *Conn) openSession(ctx context.Context) (err error) {
	c.net.startWatch()
	c.session, err = c.backend.Open(ctx, c)
	c.net.stopWatch()
	switch {
	case err == nil:
		return nil
	case errors.Is(context.Cause(ctx), errClientGone):
		return errQuit
	}
	return errors.Join(err, c.beginLoginStep(), c.sendError(err))
}

func (c *Conn) startCompression() error {
	var z codec
	switch c.Compression() {
	case "":
		return nil
	case "zlib":
		z = new(zlibCodec)
	case "zstd":
		var err error
		if z, err = newZstdCodec(c.hello.zstdLevel); err != nil {
			return fmt.Errorf("compression: %w", err)
		}
	}
	stream := newCompressed(c.stream(), z, c.spooler)
	c.io.r.Reset(stream)
	c.io.w, c.io.framed = stream, true
	return nil
}

// Compression is the algorithm by which packets are compressed, zlib or zstd; empty: they are not.
func (c *Conn) Compression() string {
	switch {
	case c.Has(mysql.ClientCompress): // also if both are
		return "zlib"
	case c.Has(mysql.ClientZstdCompressionAlgorithm):
		return "zstd"
	}
	return ""
}

// login authenticates the user of h. A refusal is told to the client and returned.
func (c *Conn) login(ctx context.Context, h *hello) error {
	account, known := c.backend.Account(h.user, c.Host())
	if !known {
		// The answer takes the same steps as for a known user, so that names cannot be probed.
		account = unknownAccount()
	}
	ok, err := c.authenticate(h, account)
	if err != nil {
		return c.protocolError(err)
	}
	l := &Login{
		User: h.user, Host: c.Host(), Account: account, OK: ok && known, UsingPassword: len(trimNul(h.auth)) > 0, TLS: c.TLS(),
		Connection: c.id, Addr: c.client, HandlesExpired: h.caps&mysql.ClientHandleExpiredPasswords != 0,
	}
	err = c.backend.Login(ctx, l)
	if err == nil && !l.OK {
		err = l.Denied()
	}
	if err != nil {
		return errors.Join(err, c.sendError(err))
	}
	c.account = account
	return nil
}

// unknownAccount has a password that nobody knows, and the plugin that accounts have by default.
var unknownAccount = sync.OnceValue(func() Account {
	return Account{Plugin: mysql.AuthCachingSha2Password, Hash: NewAccount(rand.Text()).Hash}
})

// protocolError tells the client, as far as that is still possible, why its connection ends.
func (c *Conn) protocolError(err error) error {
	switch {
	case errors.Is(err, errMalformed):
		return errors.Join(err, c.sendError(mysql.NewErr(mysql.ErrMalformedPacket)))
	case errors.Is(err, errTooLarge):
		return errors.Join(err, c.sendError(mysql.NewErr(mysql.ErrNetPacketTooLarge)))
	case errors.Is(err, errSequence):
		return errors.Join(err, c.sendError(mysql.NewErr(mysql.ErrNetPacketsOutOfOrder)))
	}
	var refused *mysql.SQLError
	if errors.As(err, &refused) {
		return errors.Join(err, c.sendError(refused))
	}
	return err
}
