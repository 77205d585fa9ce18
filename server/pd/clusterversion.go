package pd

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/server/pd/claim"
)

// This file keeps the cluster version; see package feature. It has one of these origins, and then only increases:
//
//	a new cluster                  the version of its first store
//	an older cluster               feature.Floor, when this release first leads it; see floor.go
//	a recreated or older state     the claims of stores, which record the version in their directories
//	a finalization                 feature.Latest
//
// It is stored as the least TiKV version of stores. Processes of 0.5.0 and earlier do not read it. They find a record that they
// cannot parse, and print it in their error: placement drivers the cluster ID with versionNote, and gateways gatewayGuard.
const (
	versionNote  = " (this cluster needs Scree %s.0 or later)"
	gatewayGuard = gatewayRecords + "(this cluster needs Scree 0.6.0 or later)"
)

// Features reports which features are active. It needs no lock.
func (k *known) Features() *feature.Gate { return k.features }

// parseClusterID parses the value of keyClusterID. It fails if the cluster needs a later release.
func parseClusterID(text string) (uint64, error) {
	before, after, _ := strings.Cut(versionNote, "%s")
	number, note, found := strings.Cut(text, before)
	if found {
		version, rest, _ := strings.Cut(note, after)
		var v feature.Version
		if err := v.UnmarshalText([]byte(version)); err != nil {
			return 0, fmt.Errorf("stored %s: %w", keyClusterID, err)
		}
		if err := v.CheckSupported("the cluster"); err != nil {
			return 0, err
		}
		number += rest // encryptedNote, if this process has no keys
	}
	id, err := strconv.ParseUint(number, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("stored %s is not a number: %w", keyClusterID, err)
	}
	return id, nil
}

// loadVersion must follow loadClusterID and loadCluster.
func (c *Core) loadVersion(ctx context.Context) error {
	pairs, err := c.state.Load(ctx, keyVersion)
	if err != nil {
		return err
	}
	if len(pairs) > 0 {
		c.features.Advance(feature.OfTiKV(string(pairs[0].Value)))
	}
	if c.cluster == nil { // its first store decides
		return nil
	}
	return c.raiseVersion(ctx, feature.Floor)
}

// raiseVersion makes the cluster version at least v. It saves other pairs atomically with it. The caller holds the lock.
func (c *Core) raiseVersion(ctx context.Context, v feature.Version, with ...Pair) error {
	if invariants.Enabled && v > feature.Latest() {
		invariants.Failf("cluster version %s is later than this release", v)
	}
	pairs := slices.Clone(with)
	if v > c.features.Version() {
		pairs = append(pairs, Pair{keyVersion, []byte(v.TiKV())})
		pairs = append(pairs, Pair{keyClusterID, fmt.Appendf(nil, "%d"+versionNote, c.clusterID, v)})
		pairs = append(pairs, Pair{gatewayGuard, []byte("{}")})
	}
	if len(pairs) == 0 {
		return nil
	}
	if err := c.state.Save(ctx, pairs...); err != nil {
		return err
	}
	c.features.Advance(v)
	return nil
}

// learnVersion raises the cluster version to the one that a store has seen, which a recovered state may lack. cl may be nil. The
// caller holds the lock.
func (c *Core) learnVersion(ctx context.Context, store *metapb.Store, cl *claim.Claim) error {
	v := feature.Floor
	if cl != nil {
		v = max(v, cl.ClusterVersion)
	}
	if err := v.CheckSupported(fmt.Sprint("store ", store.Id)); err != nil {
		return refuse(pdpb.ErrorType_INCOMPATIBLE_VERSION, "upgrade the placement driver: %v", err)
	}
	return c.raiseVersion(ctx, v)
}

// checkStoreVersion refuses a store that does not support the cluster version.
func (k *known) checkStoreVersion(store *metapb.Store) error {
	if v := max(k.features.Version(), feature.Floor); feature.OfTiKV(store.Version) < v {
		return refuse(pdpb.ErrorType_INCOMPATIBLE_VERSION,
			"this store's release does not support cluster version %s: use Scree %[1]s.0 or later", v)
	}
	return nil
}
