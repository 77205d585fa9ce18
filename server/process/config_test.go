package process

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
)

func writeConfig(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "scree.toml")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	return path
}

// loadChecked reads a file over the defaults and validates the result.
func loadChecked(file string) (Config, error) {
	c, err := LoadConfig(file, DefaultConfig())
	if err != nil {
		return c, err
	}
	return c, c.Check()
}

// A file that names one size of regions alone gets another that goes with it.
func TestConfigRegionSizes(t *testing.T) {
	for text, want := range map[string][3]size{
		`region-split-size = "24MiB"`: {24 << 20, 36 << 20, 3000},
		`region-split-size = "1GiB"`:  {1 << 30, 3 << 29, 3000},
		`region-max-size = "200MiB"`:  {200 << 20, 200 << 20, 3000},
		`region-max-size = "1GiB"`:    {256 << 20, 1 << 30, 3000},
	} {
		c, err := loadChecked(writeConfig(t, "[raft]\n"+text))
		require.NoError(t, err, text)
		require.Equal(t, want, [3]size{c.Raft.RegionSplitSize, c.Raft.RegionMaxSize, size(c.Raft.SplitQPSThreshold)}, text)
	}
}

// What is wrong is named by its key.
func TestConfigRefusals(t *testing.T) {
	for text, names := range map[string]string{
		"[security]\nclients = [{name = \"\"}]":       "security.clients",
		"[security]\ninsecure-listen = \"allow\"":     "unknown key security.insecure-listen",
		"[security]\ns3-endpoints = [\"ftp://x\"]":    "security.s3-endpoints",
		"[proxy-protocol]\nnetworks = \"::1,*\"":      `proxy-protocol.networks "*"`,
		`storse = 3`:                                  "unknown key storse",
		"[raft]\nspeed = 1":                           "unknown key raft.speed",
		`stores = 0`:                                  "stores = 0 is out of range [1, 16]",
		`stores = "many"`:                             "stores",
		`port-offset = 60000`:                         "port-offset",
		`data-dir = ""`:                               "data-dir",
		"[log]\nlevel = \"loud\"":                     "log.level",
		"[raft]\nregion-max-size = \"1MB\"":           "raft.region-max-size",
		"[coprocessor]\nmemory-limit = \"-1GiB\"":     "is not a size",
		"[pd]\nmax-store-down-time = \"soon\"":        "is not a duration",
		"[pd]\nelection-timeout = \"2s\"":             "pd.lease = 3s is out of range [4s, 5m0s]",
		"[pd]\nlease = \"2.5s\"":                      "whole number of seconds",
		"[pd]\nquota-backend-bytes = 1":               "pd.quota-backend-bytes",
		"[pd]\nmax-replicas = 100":                    "pd.max-replicas",
		"[storage]\nblock-cache = \"1e300GiB\"":       "is not a size",
		"[storage]\nblock-cache = \"NaN\"":            "is not a size",
		"[storage]\napi-version = 3":                  "storage.api-version = 3 is out of range [1, 2]",
		"[storage]\nttl-check-poll-interval = \"0\"":  "storage.ttl-check-poll-interval",
		"[storage]\ngc-cpu-percent = 0":               "storage.gc-cpu-percent",
		"[storage]\ndisabled-optimizations = [\"x\"]": `unknown optimization "x"`,
		"[pd]\nkeyspaces = [\"a b\"]":                 "pd.keyspaces",
		"[coprocessor]\nconcurrency = -1":             "coprocessor.concurrency",
		"[pd]\nendpoints = [\"localhost\"]":           "pd.endpoints",
		"[pd]\nmax-store-down-time = \"1s\"":          "pd.max-store-down-time",
		"[storage]\nblock-cache = \"12 parsecs\"":     "is not a size",
		"[coprocessor]\nmemory-limit = \"12 KiB\"":    "coprocessor.memory-limit",
	} {
		_, err := loadChecked(writeConfig(t, text))
		require.ErrorContains(t, err, names, text)
	}
	_, err := loadChecked(filepath.Join(t.TempDir(), "none.toml"))
	require.ErrorIs(t, err, os.ErrNotExist)
}

func TestAPIVersion(t *testing.T) {
	for text, want := range map[string]kvrpcpb.APIVersion{
		"":                  kvrpcpb.APIVersion_V1,
		"enable-ttl = true": kvrpcpb.APIVersion_V1TTL,
		"api-version = 2":   kvrpcpb.APIVersion_V2,
	} {
		c, err := loadChecked(writeConfig(t, "[storage]\n"+text))
		require.NoError(t, err)
		require.Equal(t, want, c.Storage.api(), text)
	}
}
