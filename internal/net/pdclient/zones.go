package pdclient

import (
	"context"
	"net/http"
)

// Survival says whether a majority would remain after a loss.
type Survival string

// The values of Survival.
const (
	Survives Survival = "yes"
	// MaySurvive means that it depends on voters whose zone is unknown.
	MaySurvive Survival = "unknown"
	Fails      Survival = "no"
)

// Zone is a failure domain, with the consequences of losing it now. Voters that are down or behind count as lost already.
type Zone struct {
	// Name has the labels that its stores share, such as "region=east,zone=a".
	Name    string `json:"zone"`
	Stores  int    `json:"stores"`
	Drivers int    `json:"placement_drivers"`
	// Survival is that of the placement drivers and all regions.
	Survival Survival `json:"survives_loss"`
	// Reason is empty if the cluster survives.
	Reason string `json:"reason"`
}

// Zones lists the zones by name. There are none unless stores have location labels.
func (c *Client) Zones(ctx context.Context) (list []Zone, err error) {
	err = c.exchange(ctx, http.MethodGet, "zones", nil, nil, &list)
	return list, err
}
