package session_test

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/session"
	"github.com/scree-db/scree/storage/kvclient"
)

type commitProtocol int

const (
	onePhase commitProtocol = iota
	asyncCommit
	twoPhases
	primaryOnly // two phases, but the secondary keys stay locked, as after a crash of the gateway
)

// idleStores emulates a table whose leaders are on a store that serves nothing else. Only scans of the table raise its max_ts,
// whereas the tests' single store also serves the catalog.
type idleStores struct {
	kvclient.Dialer
	table      int64
	maxTS      atomic.Uint64
	protocols  sync.Map // commitProtocol by start timestamp
	beforeScan func(start []byte)
}

func (d *idleStores) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := d.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return idleStore{st.(distsql.Store), d}, nil
}

func (d *idleStores) startGateway(t *testing.T, name string) *Server {
	client := kvclient.New(placementOf(t), d, kvclient.Options{})
	cleanup(t, func() { require.NoError(t, client.Close()) })
	cfg := serverOf(t).cfg
	cfg.Client, cfg.GatewayID, cfg.SlowLog = client, t.Name()+name, insight.LogFile{}
	return startGateway(t, cfg)
}

type idleStore struct {
	distsql.Store
	d *idleStores
}

func (s idleStore) KvScan(ctx context.Context, req *kvrpcpb.ScanRequest) (*kvrpcpb.ScanResponse, error) {
	if bytes.HasPrefix(req.StartKey, tablekey.TableRange(s.d.table).Start) && !req.Context.StaleRead {
		s.d.beforeScan(req.StartKey)
		s.d.maxTS.Store(max(s.d.maxTS.Load(), req.Version))
	}
	return s.Store.KvScan(ctx, req)
}

// KvPrewrite chooses the lowest commit timestamp that the request and max_ts allow.
func (s idleStore) KvPrewrite(ctx context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	protocol, ok := s.d.protocols.Load(req.StartVersion)
	if !ok {
		return s.Store.KvPrewrite(ctx, req)
	}
	if req.TryOnePc && protocol != onePhase { // makes the client send one request per region
		return &kvrpcpb.PrewriteResponse{RegionError: &errorpb.Error{KeyNotInRegion: &errorpb.KeyNotInRegion{}}}, nil
	}
	if req.TryOnePc {
		return s.commitOnePhase(ctx, req)
	}
	resp, err := s.lock(ctx, req)
	if err == nil && (protocol == onePhase || protocol == asyncCommit) {
		resp.MinCommitTs = max(req.MinCommitTs, s.d.maxTS.Load()+1)
	}
	return resp, err
}

func (s idleStore) lock(ctx context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	plain := *req
	plain.TryOnePc, plain.UseAsyncCommit, plain.Secondaries = false, false, nil
	return s.Store.KvPrewrite(ctx, &plain)
}

func (s idleStore) commitOnePhase(ctx context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	resp, err := s.lock(ctx, req)
	if err != nil || resp.RegionError != nil || len(resp.Errors) > 0 {
		return resp, err
	}
	resp.OnePcCommitTs = max(req.MinCommitTs, s.d.maxTS.Load()+1)
	commit := &kvrpcpb.CommitRequest{Context: req.Context, StartVersion: req.StartVersion, CommitVersion: resp.OnePcCommitTs}
	for _, m := range req.Mutations {
		commit.Keys = append(commit.Keys, m.Key)
	}
	done, err := s.commitPushed(ctx, commit)
	if err == nil && (done.RegionError != nil || done.Error != nil) {
		err = fmt.Errorf("emulate a one-phase commit: %v", done)
	}
	return resp, err
}

func (s idleStore) KvCommit(ctx context.Context, req *kvrpcpb.CommitRequest) (*kvrpcpb.CommitResponse, error) {
	if protocol, _ := s.d.protocols.Load(req.StartVersion); protocol == primaryOnly {
		if !bytes.HasPrefix(req.Keys[0], tablekey.TableRange(s.d.table).Start) {
			return &kvrpcpb.CommitResponse{}, nil
		}
	}
	if protocol, ok := s.d.protocols.Load(req.StartVersion); ok && (protocol == onePhase || protocol == asyncCommit) {
		return s.commitPushed(ctx, req)
	}
	return s.Store.KvCommit(ctx, req)
}

// commitPushed commits the plain locks that stand in for those of a one-phase or async commit. Unlike with real ones, a background
// reader can push their min_commit_ts, and the acknowledged transaction would then lose its primary key.
func (s idleStore) commitPushed(ctx context.Context, req *kvrpcpb.CommitRequest) (*kvrpcpb.CommitResponse, error) {
	commit := *req
	for {
		resp, err := s.Store.KvCommit(ctx, &commit)
		expired := resp.GetError().GetCommitTsExpired()
		if expired == nil {
			return resp, err
		}
		commit.CommitVersion = expired.MinCommitTs
	}
}

// stalledWriter is an autocommit statement that has its start timestamp but no metadata lock yet, like one that waits for DDL.
type stalledWriter struct {
	ses  *session.Session
	text string
	// earlierRelease makes it commit as gateways did that ignored schema changes since the start timestamp.
	earlierRelease bool
}

func (d *idleStores) stall(t *testing.T, srv *Server, mode transaction.Mode, p commitProtocol, text string) *stalledWriter {
	w := &stalledWriter{ses: srv.gw.NewSession(), text: text}
	cleanup(t, w.ses.Close)
	require.NoError(t, w.ses.Use(t.Context(), databaseOf(t)))
	txn, err := w.ses.Txn().Open(t.Context(), mode)
	require.NoError(t, err)
	d.protocols.Store(txn.StartTS(), p)
	return w
}

func (w *stalledWriter) resume(t *testing.T) {
	txn, affected, err := w.ses.RunUncommitted(t.Context(), w.text)
	require.NoError(t, err, w.text)
	require.Positive(t, affected, w.text)
	if w.earlierRelease {
		txn.Single()
	}
	require.NoError(t, w.ses.Txn().Commit(t.Context()), w.text)
}

// secondRegion is the first id of the rows that are not in the region of the change log.
const secondRegion = 100

// newIdleTable creates the table t with the given number of rows, in two regions.
func newIdleTable(t *testing.T, rows int) (*client, *idleStores) {
	c := inDatabase(t)
	c.exec(t, "set cte_max_recursion_depth = 100000")
	c.exec(t, "drop table if exists t, other") // of an earlier run with -count
	c.exec(t, "create table t (id int primary key, a int)")
	c.exec(t, fmt.Sprintf("insert into t with recursive n (i) as (select 1 union all select i + 1 from n where i < %d) "+
		"select i, i from n", rows))
	def, err := serverOf(t).catalog.Current().Table(databaseOf(t), "t")
	require.NoError(t, err)
	splitKey := memcmp.AppendInt64(tablekey.RecordPrefix(def.ID), secondRegion)
	require.NoError(t, serverOf(t).client.Split(t.Context(), [][]byte{splitKey}))
	return c, &idleStores{Dialer: flushesOf(t).Dialer, table: def.ID, beforeScan: func([]byte) {}}
}

// awaitUnlocked waits for the background part of commits to the table.
func (d *idleStores) awaitUnlocked(t *testing.T) {
	now, err := serverOf(t).client.TS(t.Context())
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		locks, err := serverOf(t).client.Locks(t.Context(), kvclient.TableRange(d.table), now, 1)
		return err == nil && len(locks) == 0
	}, time.Minute, time.Millisecond)
}

// Statements that started before a job closed a segment of its change log, and log to the next one, reach the new index or table.
// A transaction whose primary key is a log key stays committed when the log is deleted.
func TestAlterFindsEarlyCommits(t *testing.T) {
	parallel(t)
	for name, clause := range map[string]string{"index": "add index (a)", "copy": "modify a varchar(20)"} {
		t.Run(name, func(t *testing.T) {
			c, stores := newIdleTable(t, 8300)
			c.exec(t, "create table other (id int primary key, a int)")
			c.exec(t, "insert into other values (1, 0)")
			require.NoError(t, serverOf(t).client.Split(t.Context(), [][]byte{kvclient.TableRange(stores.table).End}))
			closed, proceed := make(chan struct{}), make(chan struct{})
			pause := sync.OnceFunc(func() { close(closed); <-proceed })
			stores.beforeScan = func(start []byte) {
				def := serverOf(t).catalog.Current().ByID(stores.table)
				if def != nil && def.JobID != 0 && bytes.Equal(start, catalog.ChangeLogRange(def.ID, def.ChangeLog-1).Start) {
					pause()
				}
			}
			gateways := []*Server{stores.startGateway(t, "owner"), stores.startGateway(t, "second")}
			resumeJob := sync.OnceFunc(func() { close(proceed) })
			defer resumeJob()

			writers := stores.stallAll(t, gateways)
			writers = append(writers, stores.stall(t, gateways[1], transaction.Optimistic, primaryOnly,
				"update t, other set t.a = -t.a, other.a = 1 where t.id = 1000 and other.id = 1"))
			owner := connect(t, gateways[0])
			owner.exec(t, "use "+databaseOf(t))
			altered := owner.start(t, "alter table t "+clause)
			select {
			case <-closed:
			case err := <-altered:
				t.Fatalf("the job ended without a catch-up: %v", err)
			}
			for _, w := range writers {
				w.resume(t)
			}
			stores.awaitUnlocked(t)
			resumeJob()
			require.NoError(t, <-altered)

			found := []int64{c.ask(t, "select count(*) from t where a < 0"), c.ask(t, "select a from other where id = 1")}
			require.Equal(t, []int64{int64(len(writers)), 1}, found, "updated rows, and the value in the other table")
			requireTableConsistent(t, c)
		})
	}
}

// stallAll starts one update for each gateway, transaction mode, commit protocol and release.
func (d *idleStores) stallAll(t *testing.T, gateways []*Server) (writers []*stalledWriter) {
	for _, srv := range slices.Concat(gateways, gateways) {
		for _, mode := range []transaction.Mode{transaction.Optimistic, transaction.Pessimistic} {
			for _, protocol := range []commitProtocol{onePhase, asyncCommit, twoPhases} {
				id := len(writers) + 1
				if protocol != onePhase {
					id += secondRegion
				}
				w := d.stall(t, srv, mode, protocol, fmt.Sprintf("update t set a = -a where id = %d", id))
				w.earlierRelease = len(writers) < 6*len(gateways)
				writers = append(writers, w)
			}
		}
	}
	return writers
}

// A statement that uses a definition commits after the DDL that made it, although it started earlier. Otherwise a snapshot between
// the two would have the old index, without the statement's entries.
func TestCommitFollowsSchemaChange(t *testing.T) {
	parallel(t)
	c, stores := newIdleTable(t, 1)
	c.exec(t, "alter table t add index (a)")
	w := stores.stall(t, stores.startGateway(t, ""), transaction.Optimistic, onePhase, "update t set a = -a where id = 1")
	before, err := serverOf(t).client.TS(t.Context())
	require.NoError(t, err)
	c.exec(t, "alter table t drop index a")
	w.resume(t)
	c.exec(t, fmt.Sprintf("set tidb_snapshot = %d", before))
	require.Equal(t, int64(1), c.ask(t, "select a from t use index () where id = 1"))
}
