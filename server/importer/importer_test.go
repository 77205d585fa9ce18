package importer

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/import_sstpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/internal/historytoken"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/raftstore/raftlog"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
	"github.com/scree-db/scree/storage/mvcc"
)

// fixture is a store with one region, whose importer can be called directly and over gRPC.
type fixture struct {
	data    *engine.Engine
	service *Service
	rpc     import_sstpb.ImportSSTClient
	client  *Client
	now     time.Time
}

var regionContext = &kvrpcpb.Context{RegionId: 1}

func newFixture(t *testing.T) *fixture {
	quiet, fs := slog.New(slog.DiscardHandler), vfs.NewMem()
	data, err := engine.Open("data", engine.Options{FS: fs, DisableWAL: true, Logger: quiet})
	require.NoError(t, err)
	logs, err := engine.Open("log", engine.Options{FS: fs, Logger: quiet})
	require.NoError(t, err)
	raft, err := raftstore.Open(raftstore.Config{StoreID: 1}, raftstore.Deps{Data: data, Log: raftlog.New(logs), Logger: quiet})
	require.NoError(t, err)
	require.NoError(t, raft.Bootstrap(&metapb.Region{
		Id: 1, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}, Peers: []*metapb.Peer{{Id: 2, StoreId: 1}},
	}))
	require.NoError(t, raft.Start())
	f := &fixture{data: data, now: time.Now()}
	f.service = New(raft, historytoken.Revoker{}, nil, func() time.Time { return f.now }, quiet)
	listener, server := bufconn.Listen(1<<20), grpc.NewServer()
	import_sstpb.RegisterImportSSTServer(server, f.service)
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	conn, err := grpc.NewClient("passthrough:store", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) { return listener.Dial() }))
	require.NoError(t, err)
	f.rpc, f.client = import_sstpb.NewImportSSTClient(conn), NewClient(conn)
	t.Cleanup(func() {
		require.NoError(t, conn.Close())
		server.Stop()
		require.NoError(t, <-served)
		require.NoError(t, raft.Stop())
		require.NoError(t, data.Close())
		require.NoError(t, logs.Close())
	})
	return f
}

// pairsOf returns n pairs with both short and long values.
func pairsOf(prefix string, n int) *kvbatch.Pairs {
	pairs := new(kvbatch.Pairs)
	for i := range n {
		pairs.Append(fmt.Appendf(nil, "%s%06d", prefix, i), make([]byte, i%400))
	}
	return pairs
}

// Imported pairs become committed values, both in process and over gRPC.
func TestImportPairs(t *testing.T) {
	f := newFixture(t)
	const n = 8000
	for prefix, importer := range map[string]interface {
		ImportPairs(context.Context, *kvrpcpb.Context, uint64, *kvbatch.Pairs) (*errorpb.Error, error)
	}{"direct": f.service, "remote": f.client} {
		pairs := pairsOf(prefix, n)
		require.Eventually(t, func() bool { // retry until the region has a leader
			regionErr, err := importer.ImportPairs(t.Context(), regionContext, 7, pairs)
			require.NoError(t, err)
			return regionErr == nil
		}, time.Minute, time.Millisecond)
		for i := range n {
			raw, err := f.data.Get(storage.CFWrite, mvcc.VersionKey(mvcc.EncodeKey(pairs.Keys.At(i)), 7))
			require.NoError(t, err)
			w, err := mvcc.ParseWrite(raw)
			require.NoError(t, err)
			value := w.ShortValue
			if value == nil {
				value, err = f.data.Get(storage.CFDefault, mvcc.VersionKey(mvcc.EncodeKey(pairs.Keys.At(i)), w.StartTS))
				require.NoError(t, err)
			}
			require.Equal(t, pairs.Values.At(i), value)
		}
	}
	require.Empty(t, f.service.staged.tables)
	require.Zero(t, f.service.staged.bytes)
}

// write sends the messages of one call of Write.
func (f *fixture) write(t *testing.T, uuid string, batches ...*import_sstpb.WriteBatch) (*import_sstpb.WriteResponse, error) {
	stream, err := f.rpc.Write(t.Context())
	require.NoError(t, err)
	meta := &import_sstpb.SSTMeta{Uuid: []byte(uuid)}
	require.NoError(t, stream.Send(&import_sstpb.WriteRequest{Chunk: &import_sstpb.WriteRequest_Meta{Meta: meta}}))
	for _, b := range batches {
		if stream.Send(&import_sstpb.WriteRequest{Chunk: &import_sstpb.WriteRequest_Batch{Batch: b}}) != nil {
			break // CloseAndRecv returns the error
		}
	}
	return stream.CloseAndRecv()
}

func batchOf(ts uint64, keys ...string) *import_sstpb.WriteBatch {
	b := &import_sstpb.WriteBatch{CommitTs: ts}
	for _, k := range keys {
		b.Pairs = append(b.Pairs, &import_sstpb.Pair{Key: []byte(k)})
	}
	return b
}

func TestWriteRefusesBadRequests(t *testing.T) {
	f := newFixture(t)
	deletion := batchOf(1, "a")
	deletion.Pairs[0].Op = import_sstpb.Pair_Delete
	for name, test := range map[string]struct {
		uuid    string
		batches []*import_sstpb.WriteBatch
		code    codes.Code
	}{
		"no UUID":        {"", nil, codes.InvalidArgument},
		"no timestamp":   {"u", []*import_sstpb.WriteBatch{batchOf(0, "a")}, codes.InvalidArgument},
		"two timestamps": {"u", []*import_sstpb.WriteBatch{batchOf(1, "a"), batchOf(2, "b")}, codes.InvalidArgument},
		"not sorted":     {"u", []*import_sstpb.WriteBatch{batchOf(1, "b", "a")}, codes.InvalidArgument},
		"twice":          {"u", []*import_sstpb.WriteBatch{batchOf(1, "a", "a")}, codes.InvalidArgument},
		"deletion":       {"u", []*import_sstpb.WriteBatch{deletion}, codes.Unimplemented},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := f.write(t, test.uuid, test.batches...)
			require.Equal(t, test.code, status.Code(err), "%v", err)
			require.Empty(t, f.service.staged.tables)
		})
	}
}

// A staged SSTable that is not ingested expires. Ingesting it later returns an error that makes the client write it again.
func TestStagedTablesExpire(t *testing.T) {
	f := newFixture(t)
	resp, err := f.write(t, "one", batchOf(1, "a"))
	require.NoError(t, err)
	require.Len(t, resp.Metas, 1)
	f.now = f.now.Add(2 * stagedTTL)
	_, err = f.write(t, "two", batchOf(1, "b"))
	require.NoError(t, err)
	require.Len(t, f.service.staged.tables, 1)
	answer, err := f.rpc.MultiIngest(t.Context(), &import_sstpb.MultiIngestRequest{Context: regionContext, Ssts: resp.Metas})
	require.NoError(t, err)
	require.Contains(t, answer.Error.GetMessage(), "is not staged on this store")
}
