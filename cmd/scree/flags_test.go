package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/process"
)

func writeConfig(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "scree.toml")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	return path
}

// configureWith returns the configuration that `scree playground` builds from a file and flags.
func configureWith(t *testing.T, file string, flags ...string) (process.Config, error) {
	t.Helper()
	cmd := newPlayground()
	require.NoError(t, cmd.ParseFlags(flags))
	return configure(cmd, file)
}

// Flags override the file, which overrides the defaults.
func TestFlagsOverrideConfigFile(t *testing.T) {
	c, err := configureWith(t, "")
	require.NoError(t, err)
	require.Equal(t, process.DefaultConfig(), c)

	file := writeConfig(t, `
stores = 3
port-offset = 100
[raft]
region-split-size = "1GiB"
region-max-size = 2147483648
[pd]
max-store-down-time = "1h"
`)
	c, err = configureWith(t, file, "--port-offset", "200", "--log-level", "debug")
	require.NoError(t, err)
	require.Equal(t, 3, c.Stores)
	require.Equal(t, 200, c.PortOffset)
	require.Equal(t, "debug", c.Log.Level)
	require.EqualValues(t, 1<<30, c.Raft.RegionSplitSize)
	require.EqualValues(t, 2<<30, c.Raft.RegionMaxSize)
	require.Equal(t, time.Hour, time.Duration(c.PD.MaxStoreDownTime))
}

func TestMemoryLimitFlag(t *testing.T) {
	file := writeConfig(t, `memory-limit = "1GiB"`)
	for flag, want := range map[string]int64{"--stores=1": 1 << 30, "--memory-limit=1.5GiB": 3 << 29, "--memory-limit=0": 0} {
		c, err := configureWith(t, file, flag)
		require.NoError(t, err)
		require.EqualValues(t, want, c.MemoryLimit, flag)
	}
	for value, want := range map[string]string{"512": "out of range [256MiB", "much": "is not a size"} {
		_, err := configureWith(t, file, "--memory-limit", value)
		require.ErrorContains(t, err, want)
	}
}

func TestParseLoad(t *testing.T) {
	spec, err := parseLoad("tpch:0.01")
	require.NoError(t, err)
	require.InDelta(t, 0.01, float64(spec.scale), 1e-9)
	spec, err = parseLoad("")
	require.NoError(t, err)
	require.Nil(t, spec)
	for _, bad := range []string{"tpch", "tpch:", "tpch:-1", "tpch:x", "tpcc:1"} {
		_, err := parseLoad(bad)
		require.ErrorContains(t, err, bad)
	}
}

func TestParseParams(t *testing.T) {
	params, err := parseParams([]string{"n=1.50", "day=2026-01-05", `zip="123"`, "@eq=a=b", "empty=", `list=["a", null]`})
	require.NoError(t, err)
	require.Equal(t, map[string]any{
		"n": json.Number("1.50"), "day": "2026-01-05", "zip": "123", "eq": "a=b", "empty": "", "list": []any{"a", nil},
	}, params)
	for _, bad := range [][]string{{"n"}, {"n=1", "n=2"}} {
		_, err := parseParams(bad)
		require.ErrorContains(t, err, "want NAME=VALUE")
	}
}
