package pd

import (
	"context"
	"fmt"
	"net/http"

	"github.com/scree-db/scree/server/pd/cluster"
)

// Stores of different releases may join a cluster until one of them is about to write data that an older release would damage. That
// store first raises the minimum store version, which succeeds only if no older store is registered, and keeps such stores out.

func (g storeRegistry) loadMinVersion(ctx context.Context) error {
	pairs, err := g.state.Load(ctx, keyMinVersion)
	if err != nil || len(pairs) == 0 {
		return err
	}
	g.minVersion, err = cluster.ParseVersion(string(pairs[0].Value))
	return err
}

// RaiseMinVersion refuses stores below a version from now on. It fails while the cluster has one.
func (g storeRegistry) RaiseMinVersion(ctx context.Context, version string) error {
	v, err := cluster.ParseVersion(version)
	if err != nil {
		return err
	}
	if err := g.enter(); err != nil {
		return err
	}
	defer g.mu.Unlock()
	if v.Compare(g.minVersion) <= 0 {
		return nil
	}
	if least := g.clusterVersion(); least.Compare(v) < 0 {
		return fmt.Errorf("a store has version %s: want at least %s", least, v)
	}
	if err := g.state.Save(ctx, Pair{keyMinVersion, []byte(v.String())}); err != nil {
		return err
	}
	g.minVersion = v
	return nil
}

// raiseMinVersion takes the version as a JSON string.
func raiseMinVersion(c *Core, r *http.Request) (any, error) {
	var version string
	if err := decodeBody(r, &version); err != nil {
		return nil, err
	}
	return version, c.RaiseMinVersion(r.Context(), version)
}
