package process

import (
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The HTTP ports of all roles refuse pages of other sites and unknown host names, also on the routes of etcd.
func TestPortsRefuseOtherSites(t *testing.T) {
	parallel(t, light, 1)
	text := freeOffset(t)
	start(t, filepath.Join(t.TempDir(), "data"), "--port-offset", text, "--console-hosts", "db.example")
	offset, err := strconv.Atoi(text)
	require.NoError(t, err)
	for port, routes := range map[int][]string{
		2379: {
			"POST /pd/api/v1/config", "GET /pd/api/v1/stores",
			"GET /metrics", "GET /version", "GET /health", "GET /readyz/serializable_read", "GET /debug/vars",
		},
		20180: {"GET /config", "POST /config/reload"},
		10080: {"GET /debug/log", "POST /config/reload"},
		12321: {"GET /", "GET /metrics"},
	} {
		for _, route := range routes {
			method, path, _ := strings.Cut(route, " ")
			status := func(host, origin string) int {
				url := "http://127.0.0.1:" + strconv.Itoa(port+offset) + path
				r, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(`{"max-replicas": 3}`))
				require.NoError(t, err)
				r.Host = host
				r.Header.Set("Origin", origin)
				answer, err := http.DefaultClient.Do(r)
				require.NoError(t, err)
				require.NoError(t, answer.Body.Close())
				return answer.StatusCode
			}
			require.Equal(t, http.StatusOK, status("db.example", "http://db.example"), "%d %s", port, route)
			require.Equal(t, http.StatusForbidden, status("localhost", "http://site.example"), "%d %s", port, route)
			require.Equal(t, http.StatusMisdirectedRequest, status("site.example", "http://site.example"), "%d %s", port, route)
		}
	}
}
