package hotspot

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
)

const (
	sharedRegion = 1
	tenants      = 20
)

func indexKey(index int64, columns ...int) []byte {
	key := tablekey.IndexPrefix(7, index)
	for _, c := range columns {
		key = memcmp.AppendInt64(key, int64(c))
	}
	return key
}

// alignedAt samples commits, and returns the split keys of sharedRegion. Each commit writes the keys that keysOf returns there, and
// the regions of its tenant in two other tables. A tenth also write a region of another tenant.
func alignedAt(seed uint64, tenantOf func(*rand.Rand, int) int, keysOf func(r *rand.Rand, tenant, commit int) [][]byte) [][]byte {
	var a Aligner
	r := rand.New(rand.NewPCG(seed, 0))
	for commit := 0; !a.IsFull(); commit++ {
		tenant := tenantOf(r, commit)
		regions, keys := []uint64{sharedRegion, uint64(1000 + tenant), uint64(2000 + tenant/2)}, keysOf(r, tenant, commit)
		if r.IntN(10) == 0 {
			regions = append(regions, uint64(3000+r.IntN(tenants)))
		}
		a.Record(regions, func(yield func(uint64, []byte) bool) {
			for i := 0; i < len(keys) && yield(sharedRegion, keys[i]); i++ {
			}
		})
	}
	return a.Splits(func(uint64) bool { return true })[sharedRegion]
}

func anyTenant(r *rand.Rand, _ int) int { return r.IntN(tenants) }

func TestSharedRegionIsSplitBetweenTenants(t *testing.T) {
	for seed := range uint64(20) {
		at := alignedAt(seed, anyTenant, func(r *rand.Rand, tenant, _ int) [][]byte {
			return [][]byte{indexKey(1, tenant, r.Int()), indexKey(2, tenant, r.Int())}
		})
		partOf := func(key []byte) int {
			part, _ := slices.BinarySearchFunc(at, append(key, 0), bytes.Compare)
			return part
		}
		require.Contains(t, at, indexKey(2))
		tenantsIn := map[int]int{}
		for tenant := range tenants {
			for _, index := range []int64{1, 2} {
				part := partOf(indexKey(index, tenant, -1<<63))
				require.Equal(t, part, partOf(indexKey(index, tenant, 1<<63-1)), "seed %d, tenant %d", seed, tenant)
				tenantsIn[part]++
				require.LessOrEqual(t, tenantsIn[part], 2, "seed %d", seed)
			}
		}
	}
}

func TestOtherRegionsAreNotAligned(t *testing.T) {
	inTurn := func(_ *rand.Rand, commit int) int { return commit / 50 }
	for seed := range uint64(200) {
		require.Empty(t, alignedAt(seed, anyTenant, func(r *rand.Rand, _, _ int) [][]byte {
			return [][]byte{indexKey(1, r.Int())}
		}), "random keys")
		require.Empty(t, alignedAt(seed, anyTenant, func(r *rand.Rand, tenant, _ int) [][]byte {
			return [][]byte{indexKey(1, tenant, r.Int()), indexKey(2, r.Int())}
		}), "all commits would still share the second index")
		require.Empty(t, alignedAt(seed, inTurn, func(_ *rand.Rand, _, commit int) [][]byte {
			return [][]byte{indexKey(1, commit)}
		}), "a job that visits the tenants in turn, and appends")
	}
}
