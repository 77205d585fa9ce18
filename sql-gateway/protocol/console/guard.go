package console

import (
	"net/http"
	"strings"

	"github.com/scree-db/scree/internal/charge"
)

// requiredHeader must be in every request below /api/. A page of another origin cannot add it without the server's permission, so it
// also stops browsers that do not say where a request comes from.
const requiredHeader = "X-Scree-Console"

// serve answers a request that package crosssite has admitted.
func (c *Console) serve(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, "/api/") && r.Header.Get(requiredHeader) == "" {
		http.Error(w, "requests have a header "+requiredHeader, http.StatusForbidden)
		return
	}
	setHeaders(w.Header())
	if r.Method == http.MethodPost && r.URL.Path != "/api/files" { // a file goes to the disk
		body := &chargedBody{ReadCloser: r.Body, held: charge.Held{Account: c.memory}}
		defer body.held.Release()
		r = r.WithContext(r.Context())
		r.Body = body
	}
	c.mux.ServeHTTP(w, r)
}

// setHeaders has browsers load nothing from elsewhere, and show the page in no other.
func setHeaders(h http.Header) {
	h.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "no-store")
}
