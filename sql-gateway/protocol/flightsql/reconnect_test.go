package flightsql_test

import (
	"context"
	"encoding/base64"
	"log/slog"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	scree "github.com/scree-db/scree/sql-gateway/protocol/flightsql"
)

// The ways in which drivers identify themselves. All but the first send a password with their first call.
const (
	byHandshake    = "handshake"     // ADBC, JDBC
	byOfferedToken = "offered token" // ADBC with an authorization header
	byCookie       = "cookie"
	byPasswordOnly = "password only" // database/sql
)

var identified = []string{byHandshake, byOfferedToken, byCookie}

// channel is a client whose connection a test can break. gRPC then reconnects by itself. mu guards target and socket.
type channel struct {
	*client
	conn *grpc.ClientConn

	mu     sync.Mutex
	target string
	socket net.Conn
}

// lingering is a connection that stays open for the server when the client has closed it.
type lingering struct{ net.Conn }

func (lingering) Close() error { return nil }

// tokenMiddleware sends the last authorization header that it has received.
type tokenMiddleware struct {
	mu     sync.Mutex
	header string
}

func (m *tokenMiddleware) StartCall(ctx context.Context) context.Context {
	m.mu.Lock()
	defer m.mu.Unlock()
	return metadata.AppendToOutgoingContext(ctx, "authorization", m.header)
}

func (m *tokenMiddleware) HeadersReceived(_ context.Context, md metadata.MD) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, header := range md.Get("authorization") {
		m.header = header
	}
}

func openChannel(t *testing.T, kind string) *channel {
	ch := &channel{target: addr}
	options := []grpc.DialOption{
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			ch.mu.Lock()
			defer ch.mu.Unlock()
			socket, err := new(net.Dialer).DialContext(ctx, "tcp", ch.target)
			if err == nil {
				ch.socket = socket
				context.AfterFunc(t.Context(), func() { _ = socket.Close() })
			}
			return lingering{socket}, err
		}),
	}
	use := func(m flight.ClientMiddleware) {
		options = append(options, grpc.WithUnaryInterceptor(m.Unary), grpc.WithStreamInterceptor(m.Stream))
	}
	ctx := metadata.AppendToOutgoingContext(t.Context(), "database", "test")
	basic := "Basic " + base64.StdEncoding.EncodeToString([]byte("root:"+password))
	switch kind {
	case byOfferedToken:
		use(flight.CreateClientMiddleware(&tokenMiddleware{header: basic}))
	case byCookie:
		use(flight.NewClientCookieMiddleware())
		fallthrough
	case byPasswordOnly:
		ctx = metadata.AppendToOutgoingContext(ctx, "authorization", basic)
	}
	var err error
	ch.conn, err = grpc.NewClient("passthrough:///gateway", options...)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, ch.conn.Close()) })
	c := &flightsql.Client{Client: flight.NewClientFromConn(ch.conn, nil), Alloc: memory.DefaultAllocator}
	if kind == byHandshake {
		ctx, err = c.Client.AuthenticateBasicToken(ctx, "root", password)
		require.NoError(t, err)
	}
	ch.client = &client{t, c, ctx}
	ch.query("SELECT 1")
	return ch
}

// abandon makes the client give up its connection without the server noticing. The next one goes to target.
func (ch *channel) abandon(target string) net.Conn {
	ch.mu.Lock()
	socket := ch.socket
	ch.target = target
	ch.mu.Unlock()
	require.NoError(ch, socket.SetDeadline(time.Unix(1, 0)))
	require.True(ch, ch.conn.WaitForStateChange(ch.ctx, connectivity.Ready))
	return socket
}

// disconnect breaks the connection, and waits until the gateway has ended the session with the given id.
func (ch *channel) disconnect(session string) {
	require.NoError(ch, ch.abandon(addr).Close())
	connect(ch.T).awaitEnd(session)
}

func (c *client) code(text string) codes.Code {
	_, err := c.ExecuteUpdate(c.ctx, text)
	return status.Code(err)
}

// After a reconnect, calls fail if they could depend on what was lost, and the locks of the old session are free.
func TestReconnectReportsLostState(t *testing.T) {
	other := connect(t)
	other.exec("CREATE TABLE reconnect_state (n INT PRIMARY KEY)")
	other.exec("INSERT INTO reconnect_state VALUES (1)")
	for _, kind := range identified {
		for _, text := range []string{"BEGIN", "SET autocommit = 0", "USE mysql", "SET time_zone = '+01:00'"} {
			c := openChannel(t, kind)
			c.exec(text)
			c.query("SELECT n FROM test.reconnect_state FOR UPDATE")
			c.disconnect(c.connectionID())
			require.Equal(t, codes.NotFound, c.code("DELETE FROM reconnect_state"), "%s, %s", kind, text)
			require.Equal(t, codes.NotFound, c.code("COMMIT"), "%s, %s", kind, text)
			require.Equal(t, codes.NotFound, c.ingest(into("reconnect_state", ifExistsAppend), numbers(t, "2")), "%s, %s", kind, text)
			_, err := c.CloseSession(c.ctx, &flight.CloseSessionRequest{})
			require.NoError(t, err)
			require.Equal(t, []string{"1"}, c.query("SELECT n FROM reconnect_state FOR UPDATE NOWAIT"))
		}
	}
}

// No request of a lost transaction commits by itself or joins a later one, with or without an id.
func TestReconnectReportsLostTransaction(t *testing.T) {
	connect(t).exec("CREATE TABLE reconnect_txn (n INT PRIMARY KEY)")
	for _, kind := range identified {
		c := openChannel(t, kind)
		session := c.connectionID()
		tx := c.begin()
		insert := c.prepared(tx.Prepare(c.ctx, "INSERT INTO reconnect_txn VALUES (?)"))
		require.Equal(t, codes.OK, c.update(insert, "1"))
		c.disconnect(session)
		later := c.begin()
		require.Equal(t, codes.NotFound, c.update(insert, "2"), kind)
		require.NoError(t, later.Commit(c.ctx))
		o := into("reconnect_txn", ifExistsAppend)
		require.Equal(t, codes.NotFound, c.ingest(o, numbers(t, "3")), kind)
		o.TransactionId = tx.ID()
		require.Equal(t, codes.NotFound, c.ingest(o, numbers(t, "4")), kind)
		require.Equal(t, codes.NotFound, status.Code(tx.Commit(c.ctx)), kind)
		require.Empty(t, c.query("SELECT n FROM reconnect_txn"), kind)
	}
}

// A session without state is replaced. The schema option and prepared statements carry over.
func TestReconnectContinuesWithoutState(t *testing.T) {
	for _, kind := range identified {
		c := openChannel(t, kind)
		options, err := flight.NewSessionOptionValues(map[string]any{"schema": "mysql"})
		require.NoError(t, err)
		_, err = c.SetSessionOptions(c.ctx, &flight.SetSessionOptionsRequest{SessionOptions: options})
		require.NoError(t, err)
		query, unused := c.prepared(c.Prepare(c.ctx, "SELECT DATABASE()")), c.prepared(c.Prepare(c.ctx, "SELECT 1"))
		c.disconnect(c.connectionID())
		require.Equal(t, []string{"mysql"}, c.rows(query.Execute(c.ctx)), kind)
		require.NoError(t, unused.Close(c.ctx))
	}
}

// A client that is back before the gateway has noticed the break finds its session.
func TestReconnectBeforeOldConnectionEnds(t *testing.T) {
	connect(t).exec("CREATE TABLE reconnect_early (n INT)")
	for _, kind := range identified {
		c := openChannel(t, kind)
		c.exec("BEGIN")
		c.exec("INSERT INTO reconnect_early VALUES (1)")
		old := c.abandon(addr)
		c.exec("INSERT INTO reconnect_early VALUES (2)")
		require.NoError(t, old.Close())
		c.exec("COMMIT")
		require.EqualValues(t, 2, c.exec("DELETE FROM reconnect_early"), kind)
	}
}

// Another gateway, or one that has restarted, does not start a new session for a token or cookie that it does not know.
func TestReconnectToOtherGateway(t *testing.T) {
	service, err := scree.Start("127.0.0.1:0", gateway, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	defer func() { require.NoError(t, service.Close()) }()
	for kind, want := range map[string]codes.Code{
		byHandshake: codes.Unauthenticated, byOfferedToken: codes.Unauthenticated, byCookie: codes.NotFound,
	} {
		c := openChannel(t, kind)
		c.exec("BEGIN")
		c.abandon(service.Addr().String())
		for range 2 {
			_, err := c.Execute(c.ctx, "COMMIT") // ExecuteUpdate returns EOF if its stream is refused before it has sent anything
			require.Equal(t, want, status.Code(err), kind)
		}
		if kind == byCookie {
			_, err := c.CloseSession(c.ctx, &flight.CloseSessionRequest{})
			require.NoError(t, err)
			c.exec("DO 1")
		}
	}
}
