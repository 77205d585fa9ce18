package session_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/kvclient"
)

// fault is what happens to requests that make a transaction's commit point.
type fault int32

const (
	noFault      fault = iota
	requestsLost       // the store does not get them
	answersLost        // the store carries them out
	outcomesLost       // the store carries them out, and what became of the transaction cannot be learned either
)

var errLostMessage = errors.New("the message got lost")

// faultyStores dials stores that commit as the fault says.
type faultyStores struct {
	kvclient.Dialer
	fault atomic.Int32
	open  sync.Map // start timestamps of the transactions whose commit was not answered
}

func (d *faultyStores) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := d.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return faultyStore{st.(distsql.Store), d}, nil
}

type faultyStore struct {
	distsql.Store
	d *faultyStores
}

func (s faultyStore) KvPrewrite(ctx context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	if p := storage.PiggybackOf(ctx); !req.TryOnePc && !req.UseAsyncCommit && (p == nil || !p.Validate) {
		return s.Store.KvPrewrite(ctx, req) // the commit point is KvCommit
	}
	return lossy(ctx, s.d, req.StartVersion, req, s.Store.KvPrewrite)
}

func (s faultyStore) KvCommit(ctx context.Context, req *kvrpcpb.CommitRequest) (*kvrpcpb.CommitResponse, error) {
	return lossy(ctx, s.d, req.StartVersion, req, s.Store.KvCommit)
}

func (s faultyStore) KvCheckTxnStatus(ctx context.Context, req *kvrpcpb.CheckTxnStatusRequest) (*kvrpcpb.CheckTxnStatusResponse, error) {
	if _, open := s.d.open.Load(req.LockTs); open && fault(s.d.fault.Load()) == outcomesLost {
		return nil, errLostMessage
	}
	return s.Store.KvCheckTxnStatus(ctx, req)
}

func lossy[Req, Resp any](ctx context.Context, d *faultyStores, startTS uint64, req Req, do func(context.Context, Req) (Resp, error)) (resp Resp, err error) {
	f := fault(d.fault.Load())
	if f != requestsLost {
		resp, err = do(ctx, req)
	}
	if f != noFault {
		d.open.Store(startTS, true)
		var none Resp
		return none, errLostMessage
	}
	return resp, err
}

// write is a statement that commits, in one of the ways there are.
type write struct {
	name   string
	before string // executed first
	text   string // %s stands for the table
	rows   int
	// async: the transaction is committed by its locks, which readers wait for as long as nobody knows the outcome.
	async bool
}

const copyRows = "insert into %s select id * 2 - 24, v from source where id between 12 and 1011"

var writes = []write{
	{name: "one phase", text: "insert into %s values (1, 'a')", rows: 1},
	{name: "async commit", text: "insert into %s values (1, 'a'), (1999, 'b')", rows: 2, async: true},
	{name: "validating phase", text: copyRows, rows: 1000},
	{name: "two phases", before: "set scree_disabled_optimizations = 'one_phase_validation'", text: copyRows, rows: 1000},
	{name: "commit", before: "begin; insert into %s values (1, 'a'), (1999, 'b')", text: "commit", rows: 2, async: true},
	{name: "optimistic commit", before: "begin optimistic; insert into %s values (1, 'a')", text: "commit", rows: 1},
	{name: "load data", text: "load data local infile 'Reader::two' into table %s", rows: 2, async: true},
	{name: "bulk", before: "set tidb_dml_type = 'bulk'", text: "insert into %s select * from source", rows: 1024},
	{name: "ddl", text: "alter table %s rename to %[1]s_renamed", rows: 1},
}

// A statement whose commit is not answered succeeds if it was carried out, fails if it was not, and is not answered either, by
// the end of the connection, if that cannot be learned: whatever a client is told is true, and it may run again what has failed.
func TestCommitWithoutAnswer(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for timers")
	}
	parallel(t)
	stores := &faultyStores{Dialer: flushesOf(t).Dialer}
	client := kvclient.New(placementOf(t), stores, kvclient.Options{
		FlushBytes: 32 << 10, ReadBudget: 10 * time.Second, WriteBudget: 5 * time.Second, Sleep: briefly, Logger: slog.New(slog.DiscardHandler),
	})
	cleanup(t, func() { require.NoError(t, client.Close()) })
	cfg := serverOf(t).cfg
	cfg.Client, cfg.GatewayID, cfg.SlowLog = client, t.Name(), insight.LogFile{}
	gateway := startGateway(t, cfg)

	db := open(t, "")
	mustExec(t, db, "create table source (id int primary key, v varchar(200))")
	mustExec(t, db, "insert into source values (0, repeat('x', 200))")
	for n := 1; n < 1024; n *= 2 {
		mustExec(t, db, fmt.Sprintf("insert into source select id + %d, v from source", n))
	}
	driver.RegisterReaderHandler("two", func() io.Reader { return strings.NewReader("1\ta\n1999\tb\n") })
	cleanup(t, func() { driver.DeregisterReaderHandler("two") })
	for i, w := range writes {
		for f, name := range map[fault]string{requestsLost: "requests lost", answersLost: "answers lost", outcomesLost: "outcomes lost"} {
			t.Run(w.name+"/"+name, func(t *testing.T) {
				table := fmt.Sprintf("t_%d_%d", i, f)
				mustExec(t, db, "create table "+table+" (id int primary key, v varchar(200))")
				mustExec(t, db, "split table "+table+" between (0) and (2000) regions 2")
				conn := connect(t, gateway)
				conn.exec(t, "use db_testcommitwithoutanswer")
				conn.ask(t, "select count(*) from "+table) // finds the regions, while that is not disturbed
				for _, text := range strings.Split(strings.ReplaceAll(w.before, "%s", table), ";") {
					if text != "" {
						conn.exec(t, text)
					}
				}
				stores.fault.Store(int32(f))
				_, err := conn.ExecContext(t.Context(), strings.NewReplacer("%s", table, "%[1]s", table).Replace(w.text))
				stores.fault.Store(int32(noFault))
				if w.name != "ddl" {
					def, err := gateway.catalog.Current().Table("db_testcommitwithoutanswer", table)
					require.NoError(t, err)
					locked := slices.ContainsFunc(gateway.catalog.Locks().List(), func(l catalog.MetadataLock) bool { return l.TableID == def.ID })
					require.True(t, locked || f != outcomesLost, "DDL must wait for a commit that may still arrive")
				}
				w.check(t, db, table, f, err)
			})
		}
	}
}

// check holds what the client was told against what is there.
func (w *write) check(t *testing.T, db *sql.DB, table string, f fault, err error) {
	count := func() (n int) {
		query := "select count(*) from " + table
		if w.name == "ddl" {
			query = "select count(*) from information_schema.tables where table_schema = database() and table_name = '" + table + "_renamed'"
		}
		require.NoError(t, db.QueryRow(query).Scan(&n))
		return n
	}
	var answer *driver.MySQLError
	switch f {
	case requestsLost:
		require.ErrorAs(t, err, &answer)
		require.Zero(t, count())
	case answersLost:
		require.NoError(t, err)
		require.Equal(t, w.rows, count())
	case outcomesLost:
		require.Error(t, err)
		require.False(t, errors.As(err, &answer), "an answer where there is none: %v", err)
		switch {
		case w.name == "ddl": // has several transactions, of which the first one may be the last; the table is free again
			require.NoError(t, db.QueryRow("select table_name from information_schema.tables where table_schema = database() and table_name like ?",
				table+"%").Scan(&table))
			mustExec(t, db, "alter table "+table+" add column c int")
		case !w.async:
			require.Equal(t, w.rows, count())
		}
	}
}

// briefly sleeps for a part of a back-off, whose budget counts what was asked for. Heartbeats, which have longer pauses, keep time.
func briefly(ctx context.Context, d time.Duration) error {
	if d < time.Second {
		d /= 50
	}
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
