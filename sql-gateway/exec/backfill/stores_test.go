// These tests run DDL jobs in three stores, whose calls they observe and disturb. The cluster's own gateway shares the process with
// the stores and therefore does all work itself, which makes it the reference.

package backfill_test

import (
	"context"
	"database/sql"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/sqlgateway"
	"github.com/scree-db/scree/sql-gateway/exec/backfill"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

const (
	tableRows = 4400
	onePart   = 1 << 30 // bytes
)

// call is a request that a store has received.
type call struct {
	ctx     context.Context
	store   uint64
	op      string
	frame   *wrapperspb.BytesValue
	payload int
}

type fixture struct {
	*testcluster.Cluster
	remote *sql.DB
	memory *executor.Memory // of the stores

	mu     sync.Mutex
	stores map[string]map[uint64]int // the number of calls by operation and store
	hook   func(call) error
}

// observedRegistrar passes the requests of a store's service to the fixture.
type observedRegistrar struct {
	grpc.ServiceRegistrar
	f     *fixture
	store uint64
}

func (r observedRegistrar) RegisterService(desc *grpc.ServiceDesc, impl any) {
	serve := desc.Streams[0].Handler
	desc.Streams[0].Handler = func(server any, stream grpc.ServerStream) error {
		frame := new(wrapperspb.BytesValue)
		if err := stream.RecvMsg(frame); err != nil {
			return err
		}
		m, err := channel.DecodeFrame[struct{ Op string }](frame.Value)
		if err == nil {
			err = r.f.observe(call{stream.Context(), r.store, m.Header.Op, frame, len(m.Payload)})
		}
		if err != nil {
			return err
		}
		return serve(server, &replayedStream{stream, frame})
	}
	r.ServiceRegistrar.RegisterService(desc, impl)
}

// replayedStream receives a message that has been read already, and then the others.
type replayedStream struct {
	grpc.ServerStream
	first *wrapperspb.BytesValue
}

func (s *replayedStream) RecvMsg(m any) error {
	if s.first == nil {
		return s.ServerStream.RecvMsg(m)
	}
	m.(*wrapperspb.BytesValue).Value, s.first = s.first.Value, nil
	return nil
}

func (f *fixture) observe(c call) error {
	f.mu.Lock()
	if f.stores[c.op] == nil {
		f.stores[c.op] = map[uint64]int{}
	}
	f.stores[c.op][c.store]++
	hook := f.hook
	f.mu.Unlock()
	if hook == nil {
		return nil
	}
	return hook(c)
}

// watch forgets earlier calls, and passes later ones to hook, which may be nil.
func (f *fixture) watch(hook func(call) error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.stores, f.hook = map[string]map[uint64]int{}, hook
}

// calls returns how many calls of an operation there have been, and in how many stores.
func (f *fixture) calls(op string) (calls, stores int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, n := range f.stores[op] {
		calls += n
	}
	return calls, len(f.stores[op])
}

// atFirst returns a hook that calls do for the first call of an operation.
func atFirst(op string, do func(call) error) func(call) error {
	var once sync.Once
	return func(c call) (err error) {
		if c.op == op {
			once.Do(func() { err = do(c) })
		}
		return err
	}
}

func (f *fixture) serveObserved(h node.TaskHost) {
	h.Registrar = observedRegistrar{h.Registrar, f, h.StoreID}
	sqlgateway.ServeBackfill(h)
}

func newFixture(t *testing.T, partBytes int) *fixture {
	if testing.Short() {
		t.Skip("runs many DDL jobs on three stores")
	}
	backfill.Shrink(t, partBytes)
	f := &fixture{memory: executor.NewMemory(2 << 20)} // so little that the keys spill
	f.watch(nil)
	f.Cluster = testcluster.Start(t, testcluster.Options{Stores: 3, StoreMemory: f.memory, Backfill: f.serveObserved})
	f.remote = f.Remote()
	require.Eventually(t, func() bool {
		region, _, err := f.Nodes.PD().Region(t.Context(), []byte("t"))
		return err == nil && len(region.GetPeers()) == 3
	}, time.Minute, time.Millisecond)
	return f
}

// fill creates a table with a history of changes. Its times span both changes of daylight saving time.
func (f *fixture) fill(name, options string) {
	f.Exec(fmt.Sprintf(`create table %[1]s (id int primary key, a int, b varchar(40) collate utf8mb4_0900_ai_ci, ts timestamp null,
			j json) %[2]s;
		set cte_max_recursion_depth = 100000, time_zone = '+00:00';
		insert into %[1]s with recursive n (i) as (select 1 union all select i + 1 from n where i < %[3]d)
			select i, i * 7919 %% 100003, concat(elt(i %% 3 + 1, 'É', 'e', 'Z'), i, ' word', i %% 50),
				'2026-03-01' + interval i * 100 minute, json_array(i %% 7, i %% 11) from n;
		update %[1]s set b = null, a = -a where id %% 97 = 0; delete from %[1]s where id %% 101 = 0`, name, options, tableRows))
}

const inZone = "set time_zone = 'Europe/Berlin', timestamp = 1800000000; "

var exec = sqltest.Try

// text returns the first row of the last result of statements.
func text(t *testing.T, db *sql.DB, statements ...string) string {
	conn, err := db.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	last := len(statements) - 1
	sqltest.Exec(t, conn, statements[:last]...)
	return sqltest.Query(t, conn, statements[last]).First(t).Lines(" ", "")[0]
}

func (f *fixture) requireConsistent(t *testing.T, table string) {
	require.Regexp(t, " OK$", text(t, f.DB, "check table "+table))
	require.Zero(t, f.Nodes.Spill().Used())
}

// On a large machine, the only store builds and verifies an index for the gateway in its own process.
func TestLocalStoreBuildsIndex(t *testing.T) {
	backfill.Shrink(t, onePart)
	f := new(fixture)
	f.watch(nil)
	f.Cluster = testcluster.Start(t, testcluster.Options{LocalBackfill: true, Backfill: f.serveObserved})
	f.fill("t", "")
	f.Exec("alter table t add unique (a), add index (b)")
	for _, op := range []string{"encode", "ingest", "digest keys"} {
		calls, _ := f.calls(op)
		require.Positive(t, calls, op)
	}
	opened, _ := f.calls("open")
	require.Equal(t, 2, opened, "one attempt each to copy and to verify")
	f.requireConsistent(t, "t")
	require.ErrorContains(t, exec(f.DB, "alter table t add unique (b(1))"), "Duplicate entry")
}

// Stores compute the same rows and entries as a gateway, and all of them take part.
func TestStoresMatchGateway(t *testing.T) {
	f := newFixture(t, onePart)
	f.fill("t", "")
	f.fill("reference", "")
	for _, c := range []struct{ clause, columns string }{
		{"add unique (a desc), add index (b(4), ts), add unique (b), add index l ((lower(b))), add index h ((hour(ts)))", "b"},
		{"drop index a, drop index b, drop index b_2, drop index h, modify ts datetime, add c timestamp default current_timestamp, " +
			"add index m ((cast(j as unsigned array))), add fulltext (b)", "b, c"},
		{"add g varchar(30) as (concat(c, a / 3)) stored", "g"},
	} {
		f.watch(nil)
		require.NoError(t, exec(f.remote, inZone+"alter table t "+c.clause))
		_, stores := f.calls("ingest")
		require.Equal(t, 3, stores, c.clause)
		opened, _ := f.calls("open")
		require.Equal(t, 6, opened, "one attempt each to copy and to verify")
		digests, _ := f.calls("digest keys")
		require.Positive(t, digests)
		f.Exec(inZone + "alter table reference " + c.clause)
		const sum = "select count(*), sum(crc32(concat_ws(',', id, a, ts, j, %s))) from %s"
		require.Equal(t, text(t, f.DB, fmt.Sprintf(sum, c.columns, "reference")), text(t, f.DB, fmt.Sprintf(sum, c.columns, "t")))
		f.requireConsistent(t, "t")
	}
}

// Partitioned tables get new indexes and partitions while their rows change.
func TestStoresCopyPartitionsDuringWrites(t *testing.T) {
	f := newFixture(t, onePart)
	f.fill("t", "partition by hash (id) partitions 3")
	for i, clause := range []string{"add index (b), add unique (a, id)", "partition by hash (id) partitions 5"} {
		f.watch(func(c call) error {
			if c.op == "open" || c.op == "encode" {
				return exec(f.DB, fmt.Sprintf("update t set a = a + 1, b = 'new' where id %% 500 = %d", 21+i))
			}
			return nil
		})
		require.NoError(t, exec(f.remote, "alter table t "+clause))
		_, stores := f.calls("ingest")
		require.Equal(t, 3, stores)
		f.requireConsistent(t, "t")
		require.Equal(t, fmt.Sprint(tableRows-tableRows/101, 9*(i+1)), text(t, f.DB, "select count(*), sum(b = 'new') from t"))
	}
}

// Duplicates, conversion errors and warnings have the gateway's texts. Jobs that need a session do not reach the stores.
func TestStoresReportLikeGateway(t *testing.T) {
	f := newFixture(t, onePart)
	f.fill("t", "")
	const restore = "update t set a = id * 7919 % 100003 where a > 200000 or a = -300000; "
	for _, change := range []string{
		"update t set a = 300000 where id in (2000, 4300)",                                     // in two tasks
		"update t set a = 300000 where id in (5, 3000)",                                        // in the first batch and later
		"update t set a = if(id < 3000, 300000, -300000) where id in (2000, 2001, 4000, 4001)", // at two owners
	} {
		f.Exec(restore + change)
		f.watch(nil)
		err := exec(f.remote, "alter table t add unique u (a)")
		require.ErrorContains(t, err, "300000' for key 't.u'")
		require.EqualError(t, exec(f.DB, "alter table t add unique u (a)"), err.Error())
		opened, _ := f.calls("open")
		require.Equal(t, 3, opened)
	}
	f.Exec("update t set a = 1 << 30 where id = 3001")
	const narrow = "alter table t modify a mediumint"
	require.ErrorContains(t, exec(f.remote, narrow), "'a' at row 2972")
	require.Contains(t, text(t, f.remote, "set sql_mode = ''", narrow, "show warnings"), "'a' at row 2972")

	f.watch(nil)
	require.NoError(t, exec(f.remote, "alter table t add u char(36) default (uuid())"))
	opened, _ := f.calls("open")
	require.Zero(t, opened)
	f.requireConsistent(t, "t")
}

// A job survives the failure of any call, and stores that refuse it. It does not survive lost keys or its cancellation.
func TestStoreFailures(t *testing.T) {
	f := newFixture(t, onePart)
	f.fill("t", "")
	const alter = "alter table t add unique u (a), add index v (b, a, ts)"
	const spills = "alter table t add index w ((cast(repeat(md5(a), 60) as binary(1920))))"
	succeeds := func(t *testing.T, hook func(call) error, wantOpened int) {
		f.watch(hook)
		require.NoError(t, exec(f.remote, alter))
		defer f.Exec("alter table t drop index u, drop index v")
		opened, _ := f.calls("open")
		require.Equal(t, wantOpened, opened)
		f.watch(nil)
		f.requireConsistent(t, "t")
	}
	failure := status.Error(codes.Unavailable, "connection lost")
	for op, opened := range map[string]int{"open": 6, "sort": 9, "ingest": 9, "digest keys": 9} {
		t.Run(op, func(t *testing.T) { succeeds(t, atFirst(op, func(call) error { return failure }), opened) })
	}
	always := func(op string, err error) func(call) error {
		return func(c call) error {
			if c.op == op && c.store == f.Nodes.Stores()[1].ID() {
				return err
			}
			return nil
		}
	}
	t.Run("every ingestion", func(t *testing.T) { succeeds(t, always("ingest", failure), 12) })
	t.Run("earlier release", func(t *testing.T) {
		succeeds(t, always("open", status.Error(codes.Unimplemented, "unknown service")), 6)
	})
	t.Run("lost keys", func(t *testing.T) {
		f.watch(atFirst("sort", func(c call) error {
			c.frame.Value = c.frame.Value[:len(c.frame.Value)-c.payload]
			return nil
		}))
		require.ErrorContains(t, exec(f.remote, alter), "does not match the table's rows")
	})
	t.Run("cancellation", func(t *testing.T) {
		ingesting, ended := make(chan struct{}), make(chan error, 1)
		f.watch(atFirst("ingest", func(c call) error { // the other stores wait for it
			close(ingesting)
			<-c.ctx.Done()
			return c.ctx.Err()
		}))
		go func() { ended <- exec(f.remote, spills) }()
		select {
		case <-ingesting:
		case err := <-ended:
			require.Fail(t, "the job ended early", "%v", err)
		}
		require.Eventually(t, func() bool { return f.Nodes.Spill().Used() > 0 }, time.Minute, time.Millisecond)
		f.Exec("admin cancel ddl jobs " + strings.Fields(text(t, f.DB, "admin show ddl jobs 1"))[0])
		require.ErrorContains(t, <-ended, "Cancelled DDL job")
		require.Zero(t, f.Nodes.Spill().Used())
		require.Zero(t, f.memory.Used())
		require.NoError(t, exec(f.remote, spills))
		f.requireConsistent(t, "t")
	})
}

// A table is copied in several parts, with duplicates found across them. If the gateway stops while stores ingest one, the job's
// next owner completes it.
func TestStoresCopyInParts(t *testing.T) {
	f := newFixture(t, 200<<10)
	f.fill("t", "")
	const alter = "alter table t add unique u (a), add index v (b, a, ts)"
	f.Exec("update t set a = 300000 where id in (1200, 3500)")
	require.ErrorContains(t, exec(f.remote, alter), "'300000' for key 't.u'")
	opened, _ := f.calls("open")
	require.GreaterOrEqual(t, opened, 6)
	f.Exec("update t set a = 300001 where id = 1200")

	ingesting, ended := make(chan struct{}), make(chan error, 1)
	var once sync.Once
	f.watch(func(c call) error {
		if n, _ := f.calls("ingest"); c.op == "ingest" && n > 3 { // the first index is complete
			once.Do(func() { close(ingesting); <-c.ctx.Done() })
		}
		return nil
	})
	db, stop := f.StartRemote("stops")
	go func() { ended <- exec(db, alter) }()
	select {
	case <-ingesting:
	case err := <-ended:
		require.Fail(t, "the job ended early", "%v", err)
	}
	stop()
	require.Error(t, <-ended)
	require.Eventually(t, func() bool { return exec(f.DB, "select a from t force index (u, v) limit 1") == nil },
		time.Minute, 10*time.Millisecond)
	f.requireConsistent(t, "t")
}
