package backup_test

import (
	"context"
	"log/slog"
	"sync"
	"testing"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/storage/kvclient"
)

// announcedTables records the tables that a client announces.
type announcedTables struct {
	kvclient.Dialer
	mu  sync.Mutex
	ids map[int64]bool
}

type announcedStore struct {
	kvclient.Store
	kvclient.Importer
	tables *announcedTables
}

func (a *announcedTables) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := a.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return announcedStore{st, st.(kvclient.Importer), a}, nil
}

func (s announcedStore) Coprocessor(ctx context.Context, req *coprocessor.Request) (*coprocessor.Response, error) {
	if req.Tp == dag.RequestColumns {
		s.tables.mu.Lock()
		s.tables.ids[tablekey.TableID(req.Ranges[0].Start)] = true
		s.tables.mu.Unlock()
	}
	return s.Store.Coprocessor(ctx, req)
}

func TestRestoreAnnouncesLargeTables(t *testing.T) {
	if testing.Short() {
		t.Skip("starts two clusters")
	}
	r := newFixture(t)
	r.exec("CREATE TABLE small (i INT PRIMARY KEY)", "CREATE TABLE large (i INT PRIMARY KEY)",
		"INSERT INTO small WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 199) SELECT i FROM n",
		"INSERT INTO large SELECT a.i * 200 + b.i FROM small a, small b", "ANALYZE TABLE small, large")
	var id int64
	require.NoError(t, r.db.QueryRow("SELECT tidb_table_id FROM information_schema.tables WHERE table_name = 'large'").Scan(&id))
	location := newLocation(t)
	(&kvCluster{T: t, Cluster: r.cluster, client: r.client}).backUp(location)

	target := *newKVCluster(t, kvrpcpb.APIVersion_V1)
	announced := &announcedTables{Dialer: target.Dialer(), ids: map[int64]bool{}}
	target.client = kvclient.New(target.Placement(), announced, kvclient.Options{Logger: slog.New(slog.DiscardHandler)})
	defer func() { require.NoError(t, target.client.Close()) }()
	done, err := target.restore(location, 0)
	require.NoError(t, err)
	require.NoError(t, done.AnnounceErr)
	require.Equal(t, map[int64]bool{id: true}, announced.ids)
}
