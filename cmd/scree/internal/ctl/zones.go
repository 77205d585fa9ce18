package ctl

import "context"

// Zones lists the zones, and whether the cluster would survive the loss of each.
func (a *Admin) Zones(ctx context.Context) (*Table, error) {
	zones, err := a.PD.Zones(ctx)
	if err != nil {
		return nil, err
	}
	if len(zones) == 0 {
		a.Notify("no store has a location label, such as zone; see scree ctl label-store")
	}
	t := &Table{Columns: []string{"zone", "stores", "placement_drivers", "survives_loss", "reason"}}
	for _, z := range zones {
		t.add(z.Name, z.Stores, z.Drivers, string(z.Survival), z.Reason)
	}
	return t, nil
}
