package kvclient

import "github.com/scree-db/scree/internal/feature"

// Features reports which features the cluster version allows. All are active with a Placement that has no such method.
func (c *Client) Features() *feature.Gate { return c.features }

func featuresOf(p Placement) *feature.Gate {
	if versioned, ok := p.(interface{ Features() *feature.Gate }); ok {
		return versioned.Features()
	}
	return nil
}
