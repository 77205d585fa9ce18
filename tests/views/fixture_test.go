// Package views tests materialized views on a cluster with two gateways.
//
//	go test ./tests/views -run Differential -first 7 -seeds 20 -steps 500
package views

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/cdcpb"
	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// fixture is a cluster with a session at each of two gateways. The requests of the remote one pass through faults.
type fixture struct {
	*testcluster.Cluster
	local, remote *session
	remoteDB      *sql.DB
	faults        *faults
}

func newFixture(t *testing.T, o testcluster.Options) *fixture {
	f := &fixture{Cluster: testcluster.Start(t, o), faults: new(faults)}
	f.remoteDB = f.RemoteThrough(func(d kvclient.Dialer) kvclient.Dialer { f.faults.Dialer = d; return f.faults })
	f.DB.SetMaxIdleConns(0) // a subtest must not inherit the settings of another's session
	f.remoteDB.SetMaxIdleConns(0)
	f.local, f.remote = connect(t, f.DB), connect(t, f.remoteDB)
	return f
}

type session struct {
	t    *testing.T
	conn *sql.Conn
}

const berlin = "SET time_zone = 'Europe/Berlin'"

func connect(t *testing.T, db *sql.DB) *session {
	s := &session{t, sqltest.Connect(t, db)}
	s.exec(berlin)
	return s
}

func (s *session) try(text string) error { return sqltest.Try(s.conn, text) }

func (s *session) exec(statements ...string) {
	s.t.Helper()
	for _, text := range statements {
		require.NoError(s.t, s.try(text), text)
	}
}

// query returns the types of the columns and the sorted rows, whose fields are separated by "|".
func (s *session) query(text string, args ...any) (types, lines []string, err error) {
	r, err := sqltest.Read(s.conn.QueryContext(context.Background(), text, args...))
	for _, c := range r.Types {
		precision, scale, _ := c.DecimalSize()
		types = append(types, fmt.Sprint(c.DatabaseTypeName(), precision, scale))
	}
	lines = r.Lines("|", "NULL")
	slices.Sort(lines)
	return types, lines, err
}

func (s *session) rows(text string, args ...any) []string {
	s.t.Helper()
	_, rows, err := s.query(text, args...)
	require.NoError(s.t, err, text)
	return rows
}

func (s *session) expect(text string, want ...string) {
	s.t.Helper()
	require.Equal(s.t, want, s.rows(text), text)
}

func (s *session) number(text string) int {
	s.t.Helper()
	n, err := strconv.Atoi(s.rows(text)[0])
	require.NoError(s.t, err, text)
	return n
}

// status returns an expression over the row of a view in the system table.
func (s *session) status(view, expression string) string {
	s.t.Helper()
	return strings.Join(s.rows("SELECT "+expression+" FROM information_schema.materialized_views WHERE table_name = ?", view), ",")
}

func (s *session) await(view, condition string) {
	s.t.Helper()
	require.Eventually(s.t, func() bool { return s.status(view, condition) == "1" }, time.Minute, 10*time.Millisecond, condition)
}

// expectStored is expect for a query that must read the stored rows of a view.
func (s *session) expectStored(view, text string, want ...string) {
	s.t.Helper()
	before := s.status(view, "gateway_reads + 1")
	s.expect(text, want...)
	require.Equal(s.t, before, s.status(view, "gateway_reads"), "%s must read the stored rows of %s", text, view)
}

// expectQuery is expect for a query that must not read the stored rows of a view.
func (s *session) expectQuery(view, text string, want ...string) {
	s.t.Helper()
	before := s.status(view, "gateway_reads")
	s.expect(text, want...)
	require.Equal(s.t, before, s.status(view, "gateway_reads"), "%s must not read the stored rows of %s", text, view)
}

var scannedTable = regexp.MustCompile(`table:(\w+)`)

// scannedTables returns the tables and the stored rows of views that the plan of a query reads.
func (s *session) scannedTables(text string) (names []string) {
	s.t.Helper()
	for _, match := range scannedTable.FindAllStringSubmatch(strings.Join(s.rows("EXPLAIN FORMAT=ROW "+text), "\n"), -1) {
		names = append(names, match[1])
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// faults is a dialer whose stores misbehave on demand. Each counter is the number of faults that are still to come.
type faults struct {
	kvclient.Dialer
	// failChanges fails requests for the changes of tables, and dropChange omits a change from their responses.
	failChanges, dropChange atomic.Int64
	// failWrite fails the prewrite of a view's state, and loseAnswer fails it after it has taken effect.
	failWrite, loseAnswer atomic.Int64
	// scan, if set, is called before each scan.
	scan atomic.Pointer[func(context.Context)]
}

func strikes(counter *atomic.Int64) bool {
	n := counter.Load()
	return n > 0 && counter.CompareAndSwap(n, n-1)
}

func (f *faults) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := f.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return &faultyStore{st.(distsql.Store), f}, nil
}

type faultyStore struct {
	distsql.Store
	*faults
}

var errInjected = errors.New("injected fault")

func (s *faultyStore) Coprocessor(ctx context.Context, req *coprocessor.Request) (*coprocessor.Response, error) {
	changes := req.Tp == dag.RequestChanges && req.Ranges[0].Start[0] == 't'
	if changes && strikes(&s.failChanges) {
		return nil, kvclient.Permanent(errInjected)
	}
	resp, err := s.Store.Coprocessor(ctx, req)
	if err != nil || !changes {
		return resp, err
	}
	events := new(cdcpb.ChangeDataEvent)
	if err := events.Unmarshal(resp.Data); err != nil || len(events.Events) == 0 || !strikes(&s.dropChange) {
		return resp, err
	}
	entries := events.Events[0].GetEntries()
	entries.Entries = entries.Entries[1:]
	resp.Data, err = events.Marshal()
	return resp, err
}

func (s *faultyStore) Query(
	ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink func(executor.Batch) error,
) (*coprocessor.Response, error) {
	if scan := s.scan.Load(); scan != nil {
		(*scan)(ctx)
	}
	return s.Store.Query(ctx, req, given, sink)
}

func (s *faultyStore) KvPrewrite(ctx context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	state := slices.ContainsFunc(req.Mutations, func(m *kvrpcpb.Mutation) bool {
		return tablekey.TableID(m.Key) > 0 && strings.HasSuffix(string(m.Key), "state")
	})
	if state && strikes(&s.failWrite) {
		return nil, kvclient.Permanent(errInjected)
	}
	resp, err := s.Store.KvPrewrite(ctx, req)
	if state && strikes(&s.loseAnswer) {
		return nil, errInjected
	}
	return resp, err
}
