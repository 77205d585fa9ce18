package wire

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/spill"
)

// fakeServer answers clients from a table of canned results, and remembers what it was asked.
type fakeServer struct {
	reservations atomic.Int32
	spooler      Spooler
	files        spill.MemFS // of spooler
	t            *testing.T
	addr         string
	tls          *tls.Config
	proxies      []netip.Prefix
	accounts     map[string]Account
	results      map[string]fakeResult
	opened       chan *fakeSession
	timeouts     Timeouts
	events       [][]byte // of the binary log
	// collation is that of text in results.
	collation uint16
	// refusedValues is set if the last refused command has named its prepared statement.
	refusedValues atomic.Bool
	// delaysLogins makes Open succeed only when its client has left.
	delaysLogins bool
}

// fakeResult is a result set, an OK, or an error. echo makes a prepared statement answer with its own parameters; run does
// whatever the test wants.
type fakeResult struct {
	cols   []Column
	rows   [][]datum.Datum
	ok     OK
	err    error
	params int
	echo   bool
	infile bool
	bug    bool
	more   *fakeResult
	run    func(ctx context.Context, w *Writer) error
}

type fakeSession struct {
	srv    *fakeServer
	conn   *Conn
	db     string
	resets int
	killed []uint64
	file   string

	replica Replica
	dumped  *DumpRequest

	inTransaction, abandoned atomic.Bool
	closed                   chan struct{}
}

const spoolerLimit = 200 << 10

func startFake(t *testing.T, proxies ...netip.Prefix) *fakeServer {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	f := &fakeServer{t: t, proxies: proxies, addr: l.Addr().String(), results: make(map[string]fakeResult),
		accounts: map[string]Account{"root": {Plugin: mysql.AuthCachingSha2Password}}, opened: make(chan *fakeSession, 100)}
	f.spooler.Dir, f.spooler.Limit = spill.NewDir(&f.files, "spool", 0), func() int64 { return spoolerLimit }
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		f.accept(ctx, l)
	}()
	t.Cleanup(func() {
		cancel()
		l.Close()
		<-done
	})
	return f
}

func (f *fakeServer) accept(ctx context.Context, l net.Listener) {
	ended := make(chan struct{}, 1000)
	n := uint64(0)
	for {
		nc, err := l.Accept()
		if err != nil {
			for range n {
				<-ended
			}
			return
		}
		n++
		conn := NewConn(n, nc, f, slog.New(slog.DiscardHandler))
		conn.TrustProxies(f.proxies)
		conn.Spool(&f.spooler)
		go func() {
			_ = conn.Serve(ctx) // failures show at the client
			ended <- struct{}{}
		}()
	}
}

func (f *fakeServer) Version() string { return "8.0.11-Scree-test" }

func (f *fakeServer) Account(user, _ string) (Account, bool) {
	a, ok := f.accounts[user]
	return a, ok
}

func (f *fakeServer) GreetingCollation() uint8 { return defaultCollation }

func (f *fakeServer) ConnectTimeout() time.Duration { return 10 * time.Second }

func (f *fakeServer) TLS() *tls.Config { return f.tls }

func (f *fakeServer) Login(context.Context, *Login) error { return nil }

func (f *fakeServer) Open(ctx context.Context, c *Conn) (Session, error) {
	s := &fakeSession{srv: f, conn: c, db: c.DB(), closed: make(chan struct{})}
	if f.opened <- s; f.delaysLogins {
		<-ctx.Done()
	}
	return s, nil
}

func (s *fakeSession) Query(ctx context.Context, text string, w *Writer) error {
	res, ok := s.srv.results[text]
	if !ok {
		return mysql.NewErr(mysql.ErrParse, "unknown statement", text)
	}
	return s.answer(ctx, res, w, nil)
}

func (s *fakeSession) answer(ctx context.Context, res fakeResult, w *Writer, args []Param) error {
	if res.run != nil {
		return res.run(ctx, w)
	}
	if res.err != nil {
		return res.err
	}
	if res.bug {
		panic("a bug")
	}
	w.More = res.more != nil
	if err := s.answerOne(res, w, args); err != nil || res.more == nil {
		return err
	}
	if err := w.Finish(); err != nil {
		return err
	}
	return s.answer(ctx, *res.more, w, args)
}

func (s *fakeSession) answerOne(res fakeResult, w *Writer, args []Param) error {
	if res.infile {
		file, err := w.LocalFile("Reader::file")
		if err != nil {
			return err
		}
		b, err := io.ReadAll(file)
		s.file = string(b)
		res.ok.Affected = uint64(strings.Count(s.file, "\n"))
		if err != nil {
			return err
		}
	}
	if res.echo {
		row := make([]datum.Datum, len(args))
		res.cols = make([]Column, len(args))
		for i, a := range args {
			row[i], res.cols[i] = a.Value, Column{Name: "p", Type: a.Type}
		}
		res.rows = [][]datum.Datum{row}
	}
	if res.cols == nil {
		w.OK(res.ok)
		return nil
	}
	if err := w.Columns(res.cols); err != nil {
		return err
	}
	if len(res.rows) > 0 {
		if err := w.Rows(batchOf(s.srv.t, res.cols, res.rows)); err != nil {
			return err
		}
	}
	return w.End(0)
}

func batchOf(t *testing.T, cols []Column, rows [][]datum.Datum) column.Batch {
	b := column.Batch{Rows: len(rows), Cols: make([]arrow.Array, len(cols))}
	for i, c := range cols {
		builder := column.NewBuilder(c.Type, len(rows))
		for _, row := range rows {
			require.NoError(t, row[i].AppendTo(builder))
		}
		b.Cols[i] = builder.Array()
	}
	return b
}

func (s *fakeSession) Prepare(_ context.Context, text string) (Statement, error) {
	res, ok := s.srv.results[text]
	if !ok {
		return nil, mysql.NewErr(mysql.ErrParse, "unknown statement", text)
	}
	return &fakeStatement{s, res}, nil
}

func (s *fakeSession) Use(_ context.Context, db string) error {
	if db == "missing" {
		return mysql.NewErr(mysql.ErrBadDB, db)
	}
	s.db = db
	return nil
}

func (s *fakeSession) Columns(context.Context, string, string) ([]Column, error) {
	return []Column{{Name: "a", Type: typeOf(column.TypeLong)}, {Name: "b", Type: typeOf(column.TypeVarchar), Default: []byte("x")}}, nil
}

func (s *fakeSession) Statistics() string { return "Uptime: 1" }

func (s *fakeSession) Kill(_ context.Context, id uint64) error {
	s.killed = append(s.killed, id)
	return nil
}

func (s *fakeSession) Reset(context.Context) error { s.resets++; return nil }
func (s *fakeSession) Status() uint16 {
	if s.inTransaction.Load() {
		return mysql.ServerStatusAutocommit | mysql.ServerStatusInTrans
	}
	return mysql.ServerStatusAutocommit
}
func (s *fakeSession) Timeouts() Timeouts        { return s.srv.timeouts }
func (s *fakeSession) EndCommand(abandoned bool) { s.abandoned.Store(abandoned) }

// The session has no memory for a command of about refusedCommand bytes. One of about delayedCommand waits until its client leaves.
const refusedCommand, delayedCommand = 777 << 10, 33 << 10

func (s *fakeSession) ReserveCommand(ctx context.Context, c LargeCommand) error {
	s.srv.reservations.Add(1)
	switch c.Bytes >> 10 {
	case refusedCommand >> 10:
		s.srv.refusedValues.Store(c.Executes != nil)
		return mysql.NewErr(mysql.ErrOutofMemory, c.Bytes)
	case delayedCommand >> 10:
		<-ctx.Done()
	}
	return nil
}

func (s *fakeSession) MaxPacket() int           { return 64 << 20 }
func (s *fakeSession) VectorsAsText() bool      { return false }
func (s *fakeSession) ResultCollation() uint16  { return s.srv.collation }
func (s *fakeSession) Location() *time.Location { return time.UTC }
func (s *fakeSession) Close()                   { close(s.closed) }

func (s *fakeSession) Buffer(types []*tipb.FieldType) RowBuffer {
	return executor.NewRowBuffer(types, nil, nil)
}

func (s *fakeSession) RegisterReplica(_ context.Context, r Replica) error {
	s.replica = r
	return nil
}

func (s *fakeSession) DumpBinaryLog(_ context.Context, req *DumpRequest, w *EventWriter) error {
	s.dumped = req
	for _, event := range s.srv.events {
		if err := w.Send(event); err != nil {
			return err
		}
	}
	return nil
}

type fakeStatement struct {
	s   *fakeSession
	res fakeResult
}

func (p *fakeStatement) NumParams() int { return p.res.params }

func (p *fakeStatement) ParamTypes() []*tipb.FieldType {
	return make([]*tipb.FieldType, p.res.params)
}

func (p *fakeStatement) Columns() []Column { return p.res.cols }
func (p *fakeStatement) Close()            {}

func (p *fakeStatement) Execute(ctx context.Context, args []Param, w *Writer) error {
	return p.s.answer(ctx, p.res, w, args)
}

// typeOf is a field type with the default length of its code.
func typeOf(tp int32) *tipb.FieldType {
	ft := &tipb.FieldType{Tp: tp, Flen: 20, Decimal: column.UnspecifiedLength, Charset: "binary", Collate: -63}
	switch tp {
	case column.TypeVarchar, column.TypeString, column.TypeVarString, column.TypeEnum, column.TypeSet, column.TypeBlob:
		ft.Charset, ft.Collate = "utf8mb4", -46
	case column.TypeDatetime, column.TypeTimestamp, column.TypeDuration:
		ft.Decimal = 6
	}
	return ft
}
