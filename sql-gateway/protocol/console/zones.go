package console

import (
	"net/http"

	"github.com/scree-db/scree/internal/net/pdclient"
)

// handleZones adds the route that says whether the cluster would survive the loss of each zone. Every user may see it, like the
// list of stores. The list is empty if the console has no placement driver.
func (c *Console) handleZones(s *Scheduling) {
	c.mux.HandleFunc("GET /api/zones", func(w http.ResponseWriter, r *http.Request) {
		var zones []pdclient.Zone
		err := c.mayLogIn(r)
		if err == nil && s != nil {
			zones, err = s.PD.Zones(r.Context())
		}
		if err != nil {
			c.fail(w, err)
			return
		}
		c.reply(w, http.StatusOK, append([]pdclient.Zone{}, zones...))
	})
}
