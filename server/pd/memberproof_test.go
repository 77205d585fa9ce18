package pd_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/tests/lib/ports"
)

func copyOf(t *testing.T, dir string) string {
	to := filepath.Join(t.TempDir(), "copy")
	require.NoError(t, os.CopyFS(to, os.DirFS(dir)))
	return to
}

// The first of three members is started on a second copy of its directory, on older ones and on an empty one. Each is refused with
// the next step, and after that step the member joins again with unchanged options.
func TestMemberDirectories(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for members to join")
	}
	ctx := t.Context()
	first := pd.Options{Dir: t.TempDir(), ClientAddr: ports.Addr(t), PeerAddr: ports.Addr(t)}
	s, err := pd.Start(ctx, first)
	require.NoError(t, err)
	require.NoError(t, s.Close())
	solitary := copyOf(t, first.Dir)
	s, err = s.Restart(ctx)
	require.NoError(t, err)
	var others []string
	for range 2 {
		o, err := pd.Start(ctx, pd.Options{
			Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0", Join: []string{s.Addr()},
		})
		require.NoError(t, err)
		defer func() { require.NoError(t, o.Close()) }()
		others = append(others, o.Addr())
	}
	client, err := pdclient.Connect(ctx, others, pdclient.Options{})
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	s, err = s.Restart(ctx) // which records the other members
	require.NoError(t, err)
	require.NoError(t, s.Close())
	old := copyOf(t, first.Dir)
	s, err = pd.Start(ctx, first)
	require.NoError(t, err)

	_, err = pd.Start(ctx, pd.Options{Dir: copyOf(t, old), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0"})
	require.ErrorContains(t, err, "is running at "+s.Addr())
	require.NoError(t, s.Close())
	for _, first.Dir = range []string{old, solitary} {
		if s, err = pd.Start(ctx, first); err == nil { // the others were slow to answer, so their leader stops it
			err = <-s.Mistaken()
			require.NoError(t, s.Close())
		}
		require.ErrorContains(t, err, "is an older copy")
	}

	first.Dir = t.TempDir()
	s, err = pd.Start(ctx, first)
	require.NoError(t, err)
	require.ErrorContains(t, <-s.Mistaken(), "remove-member "+s.Addr())
	require.NoError(t, s.Close())
	_, err = pd.Start(ctx, first)
	require.ErrorContains(t, err, "is already a member")
	require.NoError(t, client.RemoveMember(ctx, first.ClientAddr))
	s, err = pd.Start(ctx, first)
	require.NoError(t, err)
	defer func() { require.NoError(t, s.Close()) }()
	joined, err := pdclient.Identify(ctx, s.Addr(), nil)
	require.NoError(t, err)
	require.Equal(t, client.ClusterID(), joined.ClusterID)
}

// stoppedMembers runs two members until each has recorded the other, and returns the options that start them again.
func stoppedMembers(t *testing.T) (options []pd.Options) {
	var servers []*pd.Server
	var join []string
	for range 2 {
		o := pd.Options{Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0", Join: join}
		s, err := pd.Start(t.Context(), o)
		require.NoError(t, err)
		servers, options, join = append(servers, s), append(options, o), []string{s.Addr()}
	}
	for _, s := range servers {
		require.NoError(t, s.Close())
	}
	return options
}

func TestMovedMemberNamesTheNextStep(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the other member")
	}
	t.Parallel()
	_, err := pd.Start(t.Context(), stoppedMembers(t)[1])
	require.ErrorContains(t, err, "run scree ctl recover pd")
}

// A member is refused if the majority lacks a stamp that it has seen committed.
func TestMajorityOnOlderCopies(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for members to join")
	}
	t.Parallel()
	servers := startMembers(t, 2)
	o := pd.Options{Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0", Join: []string{servers[0].Addr()}}
	third, err := pd.Start(t.Context(), o)
	require.NoError(t, err)
	for _, s := range servers {
		defer func() { require.NoError(t, s.Close()) }()
	}
	require.NoError(t, third.Close())
	path := filepath.Join(o.Dir, "MEMBER")
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	// A further digit moves this member's stamps past those of the others, as if they had returned to older copies.
	text = regexp.MustCompile(`("stamp":|"committed":)`).ReplaceAll(text, []byte("${1}1"))
	require.NoError(t, os.WriteFile(path, text, 0o600))
	_, err = pd.Start(t.Context(), o)
	require.ErrorContains(t, err, "the other placement drivers run on older copies")
}
