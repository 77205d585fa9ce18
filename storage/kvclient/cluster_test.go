package kvclient_test

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/net/zaplog"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/ports"
)

// Addresses of the playground that the examples and tests share. It is a process of its own: linking a cluster into these tests
// would compile the whole server again with the package's test variant, and once more for the race detector.
var pdAddr, mysqlDSN string

func TestMain(m *testing.M) {
	zaplog.ReplaceGlobals(slog.New(slog.DiscardHandler))
	code, err := withPlayground(m.Run)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

// withPlayground runs f while the shared playground is up.
func withPlayground(f func() int) (code int, err error) {
	binary, err := launch.Binary()
	if err != nil {
		return 0, err
	}
	offset, err := ports.ProcessOffset()
	if err != nil {
		return 0, err
	}
	dir, err := os.MkdirTemp("", "kvclient")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	p, err := launch.Start(launch.Command(binary, "playground", "--data-dir", dir, "--port-offset", strconv.Itoa(offset)))
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, p.Stop()) }()
	at, err := p.Ready()
	if err != nil {
		return 0, err
	}
	pdAddr, mysqlDSN = at.PD, fmt.Sprintf("root@tcp(%s)/test?multiStatements=true", at.MySQL)
	if code = f(); code != 0 {
		fmt.Fprintln(os.Stderr, p.Report())
	}
	return code, nil
}

// openCluster starts a playground with the given API version.
func openCluster(t *testing.T, api kvrpcpb.APIVersion) *kvclient.Client {
	settings := map[kvrpcpb.APIVersion]string{
		kvrpcpb.APIVersion_V1TTL: "enable-ttl = true",
		kvrpcpb.APIVersion_V2:    "enable-ttl = true\napi-version = 2",
	}
	config := filepath.Join(t.TempDir(), "scree.toml")
	require.NoError(t, os.WriteFile(config, []byte("[storage]\n"+settings[api]), 0o600))
	p, at := launch.Serve(t, launch.Command(launch.Scree(t), "playground", "--config", config, "--data-dir", t.TempDir(),
		"--port-offset", strconv.Itoa(ports.Offset(t))))
	client, err := kvclient.Open(t.Context(), at.PD, kvclient.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, errors.Join(client.Close(), p.Stop())) })
	return client
}
