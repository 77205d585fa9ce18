// Package crosssite refuses the HTTP requests that a page of another site makes a browser send. Every HTTP port has a [Guard].
//
// Such a page has two ways in. It can send a request to the port's own address, and the browser then names the page in Origin or
// Sec-Fetch-Site. Or it can make its own host name resolve to that address (DNS rebinding), and Host then has a name that the
// process does not know.
package crosssite

import (
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// Guard knows the host names of a process. The zero value knows only addresses and localhost.
type Guard struct{ names []string }

// NewGuard returns a guard that also knows the given names. A port after a name is ignored.
func NewGuard(names ...string) Guard {
	var g Guard
	for _, name := range names {
		if name != "" {
			g.names = append(g.names, canonicalHost(name))
		}
	}
	return g
}

// Protect wraps a handler for programs and people. Programs on other machines may use any host name, such as that of a service in
// Kubernetes.
func (g Guard) Protect(h http.Handler) http.Handler { return g.protect(h, mayBeRebound) }

// ProtectPage wraps a handler that is meant for browsers. All requests need a known host name.
func (g Guard) ProtectPage(h http.Handler) http.Handler {
	return g.protect(h, func(*http.Request) bool { return true })
}

func (g Guard) protect(h http.Handler, needsKnownHost func(*http.Request) bool) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case needsKnownHost(r) && !g.knows(r.Host):
			http.Error(w, "unknown host name "+r.Host+": use an address, or add it to console-hosts", http.StatusMisdirectedRequest)
		case isCrossSite(r):
			http.Error(w, "requests from pages of other sites are refused", http.StatusForbidden)
		default:
			h.ServeHTTP(w, r)
		}
	})
}

// browserHeaders are sent by browsers, and not by curl, Prometheus or the clients of TiKV. A page cannot remove them. In plain
// text, a GET from a rebound name has only the last one.
var browserHeaders = []string{"Origin", "Referer", "Sec-Fetch-Site", "Accept-Language"}

// mayBeRebound reports whether a request is from a browser, or came over loopback without TLS, where no program needs another name.
func mayBeRebound(r *http.Request) bool {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	return r.TLS == nil && local != nil && local.IP.IsLoopback() || strings.HasPrefix(r.UserAgent(), "Mozilla/") ||
		slices.ContainsFunc(browserHeaders, func(name string) bool { return r.Header[name] != nil })
}

// isCrossSite reports whether a page of another origin has sent a request. A link does not count: its page cannot read the answer,
// and GET changes nothing.
func isCrossSite(r *http.Request) bool {
	if origin := r.Header.Get("Origin"); origin != "" {
		if u, err := url.Parse(origin); err != nil || u.Host != r.Host {
			return true
		}
	}
	isLink := r.Method == http.MethodGet && r.Header.Get("Sec-Fetch-Mode") == "navigate"
	site := r.Header.Get("Sec-Fetch-Site")
	return site != "" && site != "same-origin" && !isLink
}

func (g Guard) knows(hostPort string) bool {
	host := canonicalHost(hostPort)
	return host == "" || host == "localhost" || net.ParseIP(host) != nil || slices.Contains(g.names, host)
}

// canonicalHost returns a host in lower case, and without port, brackets and the final dot of a fully qualified name.
func canonicalHost(hostPort string) string {
	return strings.TrimSuffix(strings.ToLower((&url.URL{Host: hostPort}).Hostname()), ".")
}
