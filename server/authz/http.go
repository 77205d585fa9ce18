package authz

import (
	"crypto/tls"
	"maps"
	"net"
	"net/http"
	"net/netip"

	"github.com/scree-db/scree/internal/net/certificate"
)

// HTTPConfig returns the TLS configuration of an HTTP port, or nil for plain text. Without a guard, the handshake requires a
// certificate, because no route does.
func (g *Guard) HTTPConfig(secure *certificate.Mutual) *tls.Config {
	if g == nil {
		return secure.Server()
	}
	return secure.PublicServer()
}

// Mux is an HTTP multiplexer whose every route has a rule. Routes must be added before it serves.
type Mux struct {
	guard  *Guard
	mux    http.ServeMux
	routes map[string]Need
}

// NewMux returns a multiplexer without routes.
func (g *Guard) NewMux() *Mux { return &Mux{guard: g, routes: map[string]Need{}} }

// Handle adds a route with a pattern of http.ServeMux.
func (m *Mux) Handle(need Need, pattern string, h http.Handler) {
	m.mux.Handle(pattern, m.guard.Handler(need, h))
	m.routes[pattern] = need
}

// Routes returns the rules by pattern.
func (m *Mux) Routes() map[string]Need { return maps.Clone(m.routes) }

// ServeHTTP implements http.Handler.
func (m *Mux) ServeHTTP(w http.ResponseWriter, r *http.Request) { m.mux.ServeHTTP(w, r) }

// Handler restricts h to clients with the required privilege: Public, Known, Admin or Member.
func (g *Guard) Handler(need Need, h http.Handler) http.Handler {
	if g == nil || need == Public {
		return h
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c, err := g.identify(r.Context(), callerOf(r), r.Header.Values("Authorization"))
		switch {
		case err != nil:
			g.log.Warn("unknown client refused", "path", r.URL.Path, "err", err)
			http.Error(w, err.Error(), http.StatusUnauthorized)
		case c != nil && !c.may(need):
			g.log.Warn("client refused", "client", c.name, "path", r.URL.Path)
			http.Error(w, (&DeniedError{c.name, r.Method + " " + r.URL.Path}).Error(), http.StatusForbidden)
		default:
			h.ServeHTTP(w, r)
		}
	})
}

func callerOf(r *http.Request) caller {
	c := caller{TLS: r.TLS}
	c.Local, _ = r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	if remote, err := netip.ParseAddrPort(r.RemoteAddr); err == nil {
		c.Remote = net.TCPAddrFromAddrPort(remote)
	}
	return c
}
