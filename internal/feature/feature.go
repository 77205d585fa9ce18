// Package feature lists what a release has added that earlier releases cannot read or would mishandle, and decides when the cluster
// may use it.
//
// The placement driver keeps one cluster version, which never decreases. A feature is active once the cluster version has reached
// that of its row in table.go. A new cluster starts at Latest. An existing one keeps its version until the operator finalizes the
// upgrade, so its processes can return to their earlier release until then. Processes that do not support the cluster version are
// refused.
//
// The cluster version is at least Floor. The placement driver raises an older one by itself, once all processes of earlier releases
// have stopped, and clients refuse a cluster that still has one. The table therefore has only the rows above Floor.
//
// No other code compares releases: it asks a Gate. A Gate may lag behind the placement driver, so a process must be able to read
// a feature's data before it sees that the feature is active.
package feature

import (
	"fmt"
	"strconv"
	"strings"
)

// Version is a cluster version: the minor number of the release that introduced it. 0 means unknown.
type Version uint32

// Floor is the oldest cluster version under which this release runs: that of the last release, from which alone a rolling upgrade
// works.
const Floor Version = 8

// ErrBelowFloor refuses to join running processes whose cluster version is below Floor.
var ErrBelowFloor = fmt.Errorf("a rolling upgrade needs cluster version %s. If all processes run %[1]s.0, first run scree ctl "+
	"upgrade finalize. Otherwise stop all processes of the cluster, then start them with this release", Floor)

// String returns a text such as "0.6".
func (v Version) String() string { return "0." + strconv.FormatUint(uint64(v), 10) }

// MarshalText implements encoding.TextMarshaler.
func (v Version) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (v *Version) UnmarshalText(text []byte) error {
	minor, ok := strings.CutPrefix(string(text), "0.")
	n, err := strconv.ParseUint(minor, 10, 32)
	if !ok || err != nil {
		return fmt.Errorf("invalid cluster version %q: want one like %s", text, Latest())
	}
	*v = Version(n)
	return nil
}

// CheckSupported returns an error if v is the version of a later release. subject names what has the version.
func (v Version) CheckSupported(subject string) error {
	if v <= Latest() {
		return nil
	}
	return fmt.Errorf("%s has cluster version %s, but this release supports only %s: use Scree %[2]s.0 or later", subject, v, Latest())
}

// Feature is a row of the table.
type Feature struct {
	version Version
	name    string
}

// Version returns the cluster version from which the feature is active.
func (f Feature) Version() Version { return f.version }

// String returns the feature's name.
func (f Feature) String() string { return f.name }

// table and latest do not change after the package's initialization.
var (
	table  []Feature
	latest Version
)

func since(v Version, name string) Feature {
	table, latest = append(table, Feature{v, name}), max(latest, v)
	return Feature{v, name}
}

// Latest returns the newest cluster version that this binary supports.
func Latest() Version { return latest }

// Names returns the names of the features that a change of the cluster version from one value to another activates.
func Names(from, to Version) (names []string) {
	for _, f := range table {
		if from < f.version && f.version <= to {
			names = append(names, f.name)
		}
	}
	return names
}
