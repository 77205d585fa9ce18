package feature

import (
	"fmt"

	"github.com/pingcap/kvproto/pkg/metapb"
	"golang.org/x/mod/semver"
)

// LastImplicit is the last version whose release has no cluster version. Its processes and earlier ones compare the TiKV versions
// with which stores register.
const LastImplicit Version = 5

// TiKV returns the TiKV version with which a store registers whose release introduced v.
func (v Version) TiKV() string {
	switch {
	case v <= 1:
		return "8.5.0"
	case v < LastImplicit:
		return fmt.Sprintf("8.5.%d", v)
	}
	return fmt.Sprintf("8.5.%d", v+1) // 8.5.5 was a development build
}

// OfTiKV returns the newest version, from 0.1 to Latest, that a store with a TiKV version supports.
func OfTiKV(version string) Version {
	v := Latest()
	for v > 1 && semver.Compare("v"+version, "v"+v.TiKV()) < 0 {
		v--
	}
	return v
}

// IsMember reports whether a store may still serve with the version that it has registered.
func IsMember(s *metapb.Store) bool {
	return s.State != metapb.StoreState_Tombstone && !s.PhysicallyDestroyed
}

// Implicit returns the version of a cluster that has none recorded: that of its oldest store. It is 0 without registered stores.
func Implicit(stores []*metapb.Store) (v Version) {
	for _, s := range stores {
		if own := min(OfTiKV(s.Version), LastImplicit); IsMember(s) && (v == 0 || own < v) {
			v = own
		}
	}
	return v
}
