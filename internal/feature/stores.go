package feature

import (
	"fmt"

	"github.com/pingcap/kvproto/pkg/metapb"
	"golang.org/x/mod/semver"
)

// TiKV returns the TiKV version with which a store registers whose release introduced v.
func (v Version) TiKV() string { return fmt.Sprintf("8.5.%d", v+1) }

// OfTiKV returns the newest version, from Floor to Latest, that a store with a TiKV version supports, or 0 if it supports none.
func OfTiKV(version string) Version {
	for v := Latest(); v >= Floor; v-- {
		if semver.Compare("v"+version, "v"+v.TiKV()) >= 0 {
			return v
		}
	}
	return 0
}

// IsMember reports whether a store may still serve with the version that it has registered.
func IsMember(s *metapb.Store) bool {
	return s.State != metapb.StoreState_Tombstone && !s.PhysicallyDestroyed
}
