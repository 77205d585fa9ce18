package pd_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/tests/lib/ports"
)

// Members form their majority again after TLS is switched on, off and on. From the second switch on, their logs have changes of
// address with the other scheme. A member can join afterwards.
func TestMembersSwitchTLS(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for elections")
	}
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	dir := t.TempDir()
	ca, _, err := certificate.OpenAuthority(dir, time.Hour, time.Now())
	require.NoError(t, err)
	files := certificate.Files{CA: filepath.Join(dir, "ca.pem")}
	files.Cert, files.Key, err = ca.Make(dir, "node", []string{"127.0.0.1"}, time.Hour, time.Now())
	require.NoError(t, err)
	secure, err := certificate.OpenMutual(files, slog.New(slog.DiscardHandler))
	require.NoError(t, err)

	var options []pd.Options
	for round, tls := range []*certificate.Mutual{nil, secure, nil, secure} {
		servers, errs := make([]*pd.Server, len(options)), make([]error, len(options))
		var starting sync.WaitGroup
		for i, o := range options {
			o.TLS = tls
			starting.Go(func() { servers[i], errs[i] = pd.Start(ctx, o) })
		}
		starting.Wait()
		for _, err := range errs {
			require.NoError(t, err, "round %d", round)
		}
		for len(options) < 2+round/3 {
			o := pd.Options{Dir: t.TempDir(), ClientAddr: ports.Addr(t), PeerAddr: ports.Addr(t), TLS: tls}
			if len(options) > 0 {
				o.Join = []string{options[0].ClientAddr}
			}
			s, err := pd.Start(ctx, o)
			require.NoError(t, err, "round %d", round)
			servers, options = append(servers, s), append(options, o)
		}
		client, err := pdclient.Connect(ctx, []string{options[1].ClientAddr}, pdclient.Options{TLS: tls})
		require.NoError(t, err)
		var members []*pdpb.Member
		require.Eventually(t, func() bool {
			members, _, err = client.Members(ctx)
			return err == nil && len(members) == len(options)
		}, time.Minute, 10*time.Millisecond)
		for _, m := range members {
			require.Regexp(t, "^"+tls.Scheme()+"://", m.PeerUrls[0], "round %d", round)
		}
		require.NoError(t, client.Close())
		for _, s := range servers {
			require.NoError(t, s.Close())
		}
	}
}

// A founder that stops right after another member has joined is not taken for a copy from before that join.
func TestFounderRestartsAfterJoin(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for elections")
	}
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	founder := pd.Options{Dir: t.TempDir(), ClientAddr: ports.Addr(t), PeerAddr: ports.Addr(t)}
	first, err := pd.Start(ctx, founder)
	require.NoError(t, err)
	path := filepath.Join(founder.Dir, "MEMBER")
	beforeJoin, err := os.ReadFile(path)
	require.NoError(t, err)
	second, err := pd.Start(ctx, pd.Options{
		Dir: t.TempDir(), ClientAddr: ports.Addr(t), PeerAddr: ports.Addr(t), Join: []string{founder.ClientAddr},
	})
	require.NoError(t, err)
	defer func() { require.NoError(t, second.Close()) }()
	require.NoError(t, first.Close())

	// The file is written periodically. Keep its stamp, but let it miss the join.
	current, err := os.ReadFile(path)
	require.NoError(t, err)
	var file, old map[string]json.RawMessage
	require.NoError(t, json.Unmarshal(current, &file))
	require.NoError(t, json.Unmarshal(beforeJoin, &old))
	require.Contains(t, old, "solitary")
	file["solitary"] = old["solitary"]
	delete(file, "peers")
	current, err = json.Marshal(file)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, current, 0o600))

	first, err = pd.Start(ctx, founder)
	require.NoError(t, err)
	require.NoError(t, first.Close())
}
