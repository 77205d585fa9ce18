package authz

import "net/http"

// Handler restricts h to clients with the required privilege: Known, Admin or Member.
func (g *Guard) Handler(need Need, h http.Handler) http.Handler {
	if g == nil {
		return h
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c, err := g.identify(r.TLS, r.Header.Values("Authorization"))
		switch {
		case err != nil:
			g.log.Warn("unknown client refused", "path", r.URL.Path, "err", err)
			http.Error(w, err.Error(), http.StatusUnauthorized)
		case c != nil && !c.may(need):
			g.log.Warn("client refused", "client", c.name, "path", r.URL.Path)
			http.Error(w, (&DeniedError{c.name, "read " + r.URL.Path}).Error(), http.StatusForbidden)
		default:
			h.ServeHTTP(w, r)
		}
	})
}
