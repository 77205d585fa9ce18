package crosssite

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Pages of other sites are refused, under the port's name and under their own. Programs, links and the port's own pages are served.
func TestGuard(t *testing.T) {
	h := NewGuard("DB.example.:2379", "").Protect(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	const loopback, network = "127.0.0.1", "192.0.2.1"
	for _, c := range []struct {
		method, host, local, headers string
		want                         int
	}{
		{"POST", "127.0.0.1:1", loopback, "", 200},
		{"POST", "[::1]:1", loopback, "", 200},
		{"POST", "localhost", loopback, "Origin=http://localhost Sec-Fetch-Site=same-origin", 200},
		{"POST", "db.example:1", network, "Origin=http://db.example:1", 200},
		{"POST", "service.example:1", network, "User-Agent=curl/8", 200},
		{"GET", "db.example:1", network, "Sec-Fetch-Site=cross-site Sec-Fetch-Mode=navigate", 200},
		{"POST", "db.example:1", network, "Sec-Fetch-Site=cross-site Sec-Fetch-Mode=navigate", 403},
		{"GET", "localhost:1", loopback, "Sec-Fetch-Site=same-site Sec-Fetch-Mode=no-cors", 403},
		{"POST", "localhost:1", loopback, "Origin=http://localhost:2", 403},
		{"POST", "localhost:1", loopback, "Origin=null", 403},
		{"GET", "site.example:1", loopback, "", 421},
		{"GET", "site.example:1", network, "User-Agent=Mozilla/5.0", 421},
		{"GET", "site.example:1", network, "User-Agent=curl/8 Accept-Language=", 421},
		{"POST", "site.example:1", network, "Origin=http://site.example:1", 421},
	} {
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP(c.local)})
		r, w := httptest.NewRequestWithContext(ctx, c.method, "http://"+c.host+"/", nil), httptest.NewRecorder()
		for header := range strings.FieldsSeq(c.headers) {
			name, value, _ := strings.Cut(header, "=")
			r.Header.Set(name, value)
		}
		h.ServeHTTP(w, r)
		require.Equal(t, c.want, w.Code, "%v", c)
	}
}
