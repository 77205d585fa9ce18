package value

import (
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // results must not depend on the files of a machine
)

// zoneList holds the names in the time zone database, one per line. Package time has no way to list them.
//
//go:embed zones.txt
var zoneList string

// zoneNames maps each lower-case zone name to its canonical spelling.
var zoneNames = sync.OnceValue(func() map[string]string {
	names := make(map[string]string, 600)
	for name := range strings.Lines(zoneList) {
		name = strings.TrimSpace(name)
		names[strings.ToLower(name)] = name
	}
	return names
})

// ZoneNames returns the names in the time zone database, sorted.
func ZoneNames() []string { return slices.Sorted(maps.Values(zoneNames())) }

// zones caches loaded zones by canonical name, so the size of the time zone database bounds it. Entries are immutable and never
// removed.
var zones sync.Map

// LoadZone returns the named zone of the time zone database. Names are case-insensitive, as in MySQL.
func LoadZone(name string) (*time.Location, error) {
	if loc, ok := zones.Load(name); ok {
		return loc.(*time.Location), nil
	}
	known, ok := zoneNames()[strings.ToLower(name)]
	if !ok {
		return nil, fmt.Errorf("unknown time zone %q", name)
	}
	if loc, ok := zones.Load(known); ok {
		return loc.(*time.Location), nil
	}
	loc, err := time.LoadLocation(known)
	if err != nil {
		return nil, fmt.Errorf("unknown time zone %q: %w", name, err)
	}
	zones.Store(known, loc)
	return loc, nil
}
