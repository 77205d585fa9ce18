package pd_test

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/server/pd/schedule"
)

// replicasProcess is a pd.Process whose only key is max-replicas.
type replicasProcess struct{ http.Handler }

func (replicasProcess) CheckOverride(o setting.Override) (setting.Override, error) {
	if o.Name != "max-replicas" {
		return o, errors.New("unknown key " + o.Name)
	}
	return o, nil
}

func (replicasProcess) DriverConfig(list setting.Overrides) (c pd.Config) {
	for _, o := range list {
		c.MaxReplicas, _ = strconv.Atoi(*o.Value) // the tests set numbers
	}
	return c
}

// A new leader starts with the pauses, evictions and overrides of its predecessor.
func TestInstructionsSurviveLeaderChange(t *testing.T) {
	ctx, state, now := context.Background(), pd.NewMemoryState(), &clock{time.Unix(1_700_000_000, 0)}
	lead := func() *pd.Core {
		core, err := pd.NewCore(ctx, pd.Config{Process: replicasProcess{}}, state, pd.ClockOf(now.now), rand.New(rand.NewPCG(1, 2)))
		require.NoError(t, err)
		return core
	}
	core, five, one := lead(), "5", "1"
	require.NoError(t, core.Bootstrap(ctx, storeN(1), region(1, 101, 1)))
	require.NoError(t, core.PutStore(ctx, storeN(2)))
	require.NoError(t, core.EvictLeaders(ctx, 1))
	require.ErrorContains(t, core.EvictLeaders(ctx, 2), "no other store may lead")
	require.NoError(t, core.PauseScheduling(ctx, schedule.MergeChecker, time.Hour))
	_, err := core.ChangeOverrides(ctx, []setting.Override{{Type: setting.PD, Name: "max-replicas", Value: &five}})
	require.NoError(t, err)
	_, err = core.ChangeOverrides(ctx, []setting.Override{{Type: setting.PD, Name: "max-replicas", Value: &one}, {Name: "other"}})
	require.ErrorContains(t, err, "unknown key other")

	core = lead()
	require.Equal(t, 5, core.Config().MaxReplicas)
	require.Equal(t, []uint64{1}, core.Steering().Evicted)
	require.True(t, core.Steering().IsPaused(schedule.MergeChecker, now.t))
	now.advance(time.Hour)
	require.Empty(t, core.Steering().Pauses)
	_, err = core.ChangeOverrides(ctx, []setting.Override{{Type: setting.PD, Name: "max-replicas"}})
	require.NoError(t, err)
	require.Equal(t, 3, core.Config().MaxReplicas)
	require.Equal(t, 3, lead().Config().MaxReplicas)
}

func startWithStores(t *testing.T, guard *authz.Guard, secure *certificate.Mutual) *pd.Server {
	ctx := context.Background()
	s, err := pd.Start(ctx, pd.Options{
		Config: pd.Config{Process: replicasProcess{http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}},
		Dir:    t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0", Guard: guard, TLS: secure,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	require.NoError(t, s.Core().Bootstrap(ctx, storeN(1), region(1, 101, 1)))
	require.NoError(t, s.Core().PutStore(ctx, storeN(2)))
	return s
}

func TestSchedulingWithPDsClient(t *testing.T) {
	ctx, s := context.Background(), startWithStores(t, nil, nil)
	client := pdhttp.NewClient("test", []string{s.Addr()})
	require.NotNil(t, client)
	defer client.Close()
	require.NoError(t, client.CreateScheduler(ctx, schedule.EvictLeader, 2))
	names, err := client.GetSchedulers(ctx)
	require.NoError(t, err)
	require.Contains(t, names, schedule.EvictLeader)
	config, err := client.GetSchedulerConfig(ctx, schedule.EvictLeader)
	require.NoError(t, err)
	allKeys := []any{map[string]any{"start-key": "", "end-key": ""}}
	require.Equal(t, map[string]any{"store-id-ranges": map[string]any{"2": allKeys}}, config)
	require.NoError(t, client.DeleteScheduler(ctx, schedule.EvictLeader+"-2"))
	require.Empty(t, s.Core().Steering().Evicted)

	require.NoError(t, client.SetSchedulerDelay(ctx, "all", 60))
	require.NoError(t, client.SetSchedulerDelay(ctx, schedule.BalanceLeader, 0))
	require.Len(t, s.Core().Steering().Pauses, 4)

	require.NoError(t, client.SetConfig(ctx, map[string]any{"max-replicas": 5}))
	replication, err := client.GetReplicateConfig(ctx)
	require.NoError(t, err)
	require.EqualValues(t, 5, replication["max-replicas"])
}

func TestAdministrativeRoutes(t *testing.T) {
	hash := func(token string) string { sum := sha256.Sum256([]byte(token)); return hex.EncodeToString(sum[:]) }
	guard, err := authz.New(authz.Config{AllowedCN: []string{"scree"}, Clients: []authz.Client{
		{Name: "reader", TokenSHA256: hash("reader")}, {Name: "admin", TokenSHA256: hash("admin"), Admin: true},
	}}, nil, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	dir := t.TempDir()
	require.NoError(t, certificate.NewSecret().Write(dir))
	secure, err := certificate.OpenMember(dir, nil, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	s := startWithStores(t, guard, secure)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: secure.Client()}} // a token overrides the certificate
	ask := func(token, route, body string) (int, string) {
		method, path, _ := strings.Cut(route, " ")
		req, err := http.NewRequest(method, "https://"+s.Addr()+"/pd/api/"+path, strings.NewReader(body))
		require.NoError(t, err)
		req.Header.Set("Authorization", "Bearer "+token)
		resp, err := client.Do(req)
		require.NoError(t, err)
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		return resp.StatusCode, string(text)
	}
	code, answer := ask("stranger", "GET v2/ready", "")
	require.Equal(t, []any{http.StatusOK, "ready\n"}, []any{code, answer})
	const evict = "v1/scheduler-config/evict-leader-scheduler/"
	for _, c := range []struct {
		route, body string
		needsAdmin  bool
		status      int
		text        string
	}{
		{"GET v1/operators", "", false, 200, "[]"},
		{"GET v1/operators/1", "", false, 404, "operator not found"},
		{"POST v1/checker/merge", `{"delay": 9000000000000000000}`, true, 200, "successfully"},
		{"GET v1/checker/merge", "", false, 200, `"paused": true`},
		{"POST v1/checker/other", `{"delay": 1}`, true, 404, "checker not found"},
		{"POST v1/schedulers/all", `{}`, true, 400, "missing pause time"},
		{"POST v1/schedulers/all", `{"delay": -1}`, true, 400, "negative"},
		{"POST v1/schedulers/balance-region-scheduler", `{"delay": 60}`, true, 200, "successfully"},
		{"GET v1/schedulers?status=paused&timestamp=true", "", false, 200, "resume_at"},
		{"POST v1/schedulers", `{"name": "shuffle-leader-scheduler"}`, true, 400, "not supported"},
		{"POST v1/schedulers", `{"name": "evict-leader-scheduler", "store_id": 9}`, true, 404, "no store 9"},
		{"DELETE v1/schedulers/balance-leader-scheduler", "", true, 400, "not supported"},
		{"POST " + evict + "config", `{"store_id": 1}`, true, 200, "created"},
		{"DELETE " + evict + "delete/1", "", true, 200, "removed"},
		{"DELETE " + evict + "delete/1", "", true, 404, "not evicted"},
		{"POST v1/config?ttlSecond=5", `{"max-replicas": 1}`, true, 400, "not supported"},
		{"POST v1/config/overrides", `[]`, true, 200, "[]"},
		{"GET v1/config/overrides", "", true, 200, "[]"},
		{"GET v1/config", "", true, 200, ""},
		{"POST v1/config/reload", "", true, 200, ""},
		{"GET v1/gateways", "", true, 200, "[]"},
		{"GET v1/debug/log", "", true, 200, ""},
		{"GET v1/debug/pprof/goroutine?debug=1", "", true, 200, "goroutine profile"},
	} {
		status, _ := ask("stranger", c.route, c.body)
		require.Equal(t, http.StatusUnauthorized, status, c.route)
		status, text := ask("reader", c.route, c.body)
		if c.needsAdmin {
			require.Equal(t, http.StatusForbidden, status, c.route)
			status, text = ask("admin", c.route, c.body)
		}
		require.Equal(t, c.status, status, "%s: %s", c.route, text)
		require.Contains(t, text, c.text, c.route)
	}
}
