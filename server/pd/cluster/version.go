package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Version is a semantic version: major, minor, patch.
type Version [3]uint64

// ParseVersion parses a semantic version. An empty string means 1.0.0.
func ParseVersion(version string) (v Version, err error) {
	if version == "" {
		return Version{1}, nil
	}
	core, _, _ := strings.Cut(strings.TrimPrefix(version, "v"), "-")
	core, _, _ = strings.Cut(core, "+")
	parts := strings.Split(core, ".")
	if len(parts) != len(v) {
		return v, fmt.Errorf("%q is not a semantic version", version)
	}
	for i, p := range parts {
		n, err := strconv.ParseUint(p, 10, 32)
		if err != nil {
			return Version{}, fmt.Errorf("%q is not a semantic version", version)
		}
		v[i] = n
	}
	return v, nil
}

// Compare returns -1, 0 or 1 if v is older than, equal to or newer than other.
func (v Version) Compare(other Version) int { return slices.Compare(v[:], other[:]) }

// CompareMinor is like Compare but ignores the patch number.
func (v Version) CompareMinor(other Version) int {
	return cmp.Or(cmp.Compare(v[0], other[0]), cmp.Compare(v[1], other[1]))
}

// String implements fmt.Stringer.
func (v Version) String() string { return fmt.Sprintf("%d.%d.%d", v[0], v[1], v[2]) }
