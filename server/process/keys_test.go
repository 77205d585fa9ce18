package process

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/server/authz"
)

func override(instanceType, instance, name, value string) setting.Override {
	return setting.Override{Type: instanceType, Instance: instance, Name: name, Value: &value}
}

func TestOverridesAreCanonical(t *testing.T) {
	for _, c := range [][2]setting.Override{
		{override("tikv", "a:1", "Log.Level", " DEBUG"), override("tikv", "a:1", "log.level", "debug")},
		{override("tidb", "", "memory-limit", "1073741824"), override("tidb", "", "memory-limit", "1GiB")},
		{override("pd", "a:1", "replication.max-replicas", "5"), override("pd", "", "pd.max-replicas", "5")},
		{override("pd", "", "max-store-down-time", "90s"), override("pd", "", "pd.max-store-down-time", "1m30s")},
		{override("pd", "", "schedule.max-merge-region-size", "20"), override("pd", "", "pd.max-merge-region-size", "20MiB")},
		{override("pd", "", "location-labels", "zone, host"), override("pd", "", "pd.location-labels", "zone,host")},
	} {
		got, err := checkOverride(c[0])
		require.NoError(t, err)
		require.Equal(t, c[1], got)
	}
}

func TestInvalidOverridesAreRefusedByName(t *testing.T) {
	for message, change := range map[string]setting.Override{
		"unknown configuration key log.levl; did you mean log.level?": override("pd", "", "log.levl", "info"),
		"unknown configuration key log":                               override("pd", "", "log", "info"),
		"data-dir cannot be changed online":                           {Type: "tikv", Name: "data-dir"},
		"pd.max-replicas is a key of pd, not of tikv":                 override("tikv", "", "pd.max-replicas", "3"),
		`unknown type "tiflash"`:                                      override("tiflash", "", "log.level", "info"),
		`unknown log.level "loud"`:                                    override("tidb", "", "log.level", "loud"),
		"pd.max-replicas = 0 is out of range":                         override("pd", "", "pd.max-replicas", "0"),
		`pd.max-replicas: "2.5" is not an integer`:                    override("pd", "", "pd.max-replicas", "2.5"),
		`pd.max-store-down-time: "30" is not a duration`:              override("pd", "", "pd.max-store-down-time", "30"),
		"memory-limit = 512 is out of range":                          override("tikv", "", "memory-limit", "512"),
		"query-memory-limit = 64 is out of range":                     override("tidb", "", "query-memory-limit", "64"),
		"server.snap-io-max-bytes-per-sec = 100 is out of range":      override("tikv", "", "server.snap-io-max-bytes-per-sec", "100"),
		"pd.location-labels is empty":                                 override("pd", "", "pd.location-labels", ""),
	} {
		_, err := checkOverride(change)
		require.ErrorContains(t, err, message)
	}
}

func TestDynamicKeysAcceptTheirDefaults(t *testing.T) {
	c := DefaultConfig()
	for _, key := range dynamicKeys {
		_, err := checkOverride(override(typesOf(key)[0], "", key, formatValue(c.fields()[key])))
		require.NoError(t, err, key)
	}
	for _, key := range keyAliases {
		require.Contains(t, dynamicKeys, key)
	}
}

func TestPrecedenceOfOverrides(t *testing.T) {
	store := &online{file: DefaultConfig(), instances: []setting.Override{{Type: setting.Store, Instance: "a:1"}}}
	store.file.Log.Level = "error"
	var list setting.Overrides
	for _, step := range []struct {
		change setting.Override
		level  string
	}{
		{override("tidb", "", "log.level", "debug"), "error"},
		{override("tikv", "", "log.level", "warn"), "warn"},
		{override("tikv", "b:1", "log.level", "debug"), "warn"},
		{override("tikv", "a:1", "log.level", "info"), "info"},
		{setting.Override{Type: "tikv", Instance: "a:1", Name: "log.level"}, "warn"},
		{override("tikv", "a:1", "log.level", "info"), "info"},
		{override("tikv", "", "log.level", "debug"), "debug"},
		{override("tikv", "a:1", "log.level", "info"), "info"},
		{setting.Override{Type: "tikv", Name: "log.level"}, "error"},
	} {
		list = list.With(step.change)
		require.Equal(t, step.level, store.file.withOverrides(list, store.concerns).Log.Level, "%v", step.change)
	}
	require.Len(t, list, 1)

	// A later release may store keys and values that this one does not know.
	list = setting.Overrides{override("tikv", "", "new-key", "1"), override("tikv", "", "log.level", "trace")}
	c := store.file.withOverrides(list, store.concerns)
	require.Equal(t, store.file, c.Config)
	require.Len(t, c.problems, 2)

	const key = "storage.disabled-optimizations"
	c = store.file.withOverrides(setting.Overrides{override("tikv", "", key, "dead_spans,of_the_future,version_log")}, store.concerns)
	require.Equal(t, []string{"dead_spans", "version_log"}, c.Storage.DisabledOptimizations)
	require.Contains(t, c.problems[key], "of_the_future")
}

func getPage(t *testing.T, h http.Handler, target string) string {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, target, nil))
	require.Equal(t, http.StatusOK, w.Code, w.Body.String())
	return w.Body.String()
}

func TestPagesHaveNoSecrets(t *testing.T) {
	c := DefaultConfig()
	c.DataDir = t.TempDir()
	c.Security.Clients = []authz.Client{{Name: "orders", TokenSHA256: "HIDDEN-hash"}}
	c.Security.Encryption.MasterKey.Command = []string{"vault", `HIDDEN-"argument"`}
	c.Security.Encryption.PreviousMasterKey.Command = []string{"echo", "HIDDEN-previous"}
	require.NoError(t, os.WriteFile(filepath.Join(c.DataDir, "scree.log"), []byte(`err="master key of vault HIDDEN-\"argument\": short"
url="s3://b/p?access-key=HIDDEN&secret-access-key=HIDDEN&session-token=HIDDEN&region=eu"
url=https://user:HIDDEN@example.com/ password="HIDDEN HIDDEN" header="Bearer HIDDEN"
query="CREATE USER u IDENTIFIED BY 'HIDDEN HIDDEN'"
`), 0o600))
	o := &online{file: c, current: overridden{Config: c}, log: slog.New(slog.DiscardHandler), limit: 1 << 30, startLimit: 1 << 30}
	for _, instanceType := range instanceTypes {
		for target, kept := range map[string]string{"/config": "orders", "/config/items": "vault", "/debug/log": "&region=eu"} {
			page := getPage(t, o.pages(instanceType), target)
			require.NotContains(t, page, "HIDDEN")
			require.Contains(t, page, kept)
		}
	}
	require.Equal(t, "HIDDEN-hash", o.current.Security.Clients[0].TokenSHA256, "the process keeps its own copy")

	var doc struct {
		Log         struct{ Level string }
		Replication map[string]any
	}
	require.NoError(t, json.Unmarshal([]byte(getPage(t, o.pages(setting.PD), "/config")), &doc))
	require.Equal(t, "info", doc.Log.Level)
	require.EqualValues(t, 3, doc.Replication["max-replicas"])
}

func TestLogPageReturnsWholeLinesAcrossRotation(t *testing.T) {
	c := Config{DataDir: t.TempDir()}
	for name, text := range map[string]string{"scree.log.1": "first\nsecond\n", "scree.log": "third\nfourth\n"} {
		require.NoError(t, os.WriteFile(filepath.Join(c.DataDir, name), []byte(text), 0o600))
	}
	page := newLogPage(&c, slog.New(slog.DiscardHandler))
	for query, want := range map[string]string{
		"": "first second third fourth", "?bytes=22": "second third fourth", "?bytes=10": "fourth", "?crash=1": "",
	} {
		require.Equal(t, want, strings.Join(strings.Fields(getPage(t, page, "/debug/log"+query)), " "), query)
	}
}

func TestConsoleHostsAreNames(t *testing.T) {
	for name, isValid := range map[string]bool{"scree.default.svc": true, "*": false, "scree:12321": false, "http://scree": false} {
		c := DefaultConfig()
		c.ConsoleHosts = []string{name}
		require.Equal(t, isValid, c.Check() == nil, name)
	}
}
