package pd_test

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/scree-db/scree/server/pd"
)

// messageHandler passes the messages of a log to a function.
type messageHandler func(message string)

func (messageHandler) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelInfo }
func (h messageHandler) WithAttrs([]slog.Attr) slog.Handler         { return h }
func (h messageHandler) WithGroup(string) slog.Handler              { return h }

func (h messageHandler) Handle(_ context.Context, r slog.Record) error {
	h(r.Message)
	return nil
}

// Members that all need to defragment do so one at a time, and none while it leads.
func TestMembersDefragmentInTurn(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for members to join")
	}
	t.Parallel()
	const members, values, valueBytes = 3, 80, 1 << 20 // more than fragmentedBytes
	var mu sync.Mutex
	var servers []*pd.Server
	var begun, ended []int
	observe := func(member int) messageHandler {
		return func(message string) {
			if !strings.HasSuffix(message, " etcd's database") {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			if strings.HasPrefix(message, "defragmented") {
				ended = append(ended, member)
			} else if strings.HasPrefix(message, "defragmenting") {
				if len(begun) != len(ended) || servers[member].Core() != nil {
					t.Errorf("member %d begins while it leads, or out of turn: %v have begun, %v ended", member, begun, ended)
				}
				begun = append(begun, member)
			}
		}
	}
	var join []string
	for member := range members {
		s, err := pd.Start(t.Context(), pd.Options{
			Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0", Join: join, Logger: slog.New(observe(member)),
			// Long timeouts rule out elections that the test has not caused.
			Etcd: pd.EtcdConfig{ElectionTimeout: 10 * time.Second, Lease: 30 * time.Second},
		})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, s.Close()) })
		mu.Lock()
		servers, join = append(servers, s), []string{s.Addr()}
		mu.Unlock()
	}
	leader := leaderOf(t, servers)
	kv := etcdserverpb.NewKVClient(dial(t, servers[leader]))
	// etcd drops proposals while a leader steps down, so nothing may free the values before all are written.
	var revision int64
	for range values {
		resp, err := kv.Put(t.Context(), &etcdserverpb.PutRequest{Key: []byte("key"), Value: make([]byte, valueBytes)})
		require.NoError(t, err)
		revision = resp.Header.Revision
	}
	_, err := kv.Compact(t.Context(), &etcdserverpb.CompactionRequest{Revision: revision})
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		mu.Lock()
		defer mu.Unlock()
		return slices.Contains(ended, leader)
	}, 3*time.Minute, 10*time.Millisecond)
	mu.Lock()
	order := slices.Clone(ended)
	mu.Unlock()
	require.ElementsMatch(t, []int{0, 1, 2}, order)
	require.Equal(t, leader, order[members-1])
	_, err = servers[leaderOf(t, servers)].Core().AllocID(t.Context(), 10_000)
	require.NoError(t, err)
}
