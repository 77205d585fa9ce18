package backup

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/files/objectstore"
)

// Contents lists the full backups and the log of a backup location. A full backup is at the root of the location or in a directory.
type Contents struct {
	location objectstore.Store
	// Full lists the full backups, oldest first.
	Full []Full
	log  []segment // the chain, sorted by From
	raw  []rawCopy // those on the chain, oldest first; excludes the raw keys of full backups
	// reached has the timestamp up to which each timeline is a part of the chain.
	reached map[timeline]uint64
	// stray lists the segments that are not on the chain, and notices those of the writers that have stopped.
	stray      []segment
	notices    []branch
	unreadable []unreadable
	// unfinished lists the directories that have data files but no manifest.
	unfinished []string
	// scheduled is set if the location is, or was, the destination of a schedule.
	scheduled bool
	// marker is the end marker of the location, or zero.
	marker endMarker
}

// Full is a full backup in a backup location. Dir is its directory, or empty for the root of the location.
type Full struct {
	Dir string
	*Manifest
	standing standing
}

func (f *Full) position() position { return position{f.Timeline, f.TS} }

func (f *Full) location(c *Contents) objectstore.Store { return objectstore.Below(c.location, f.Dir) }

// wholeCluster returns the full backups that contain all tables and are on the chain. Only these can be the base of a log.
func (c *Contents) wholeCluster() []Full {
	return slices.DeleteFunc(slices.Clone(c.Full), func(f Full) bool { return f.Part || f.standing != onChain })
}

// isFromCluster reports whether any of the full backups was taken from the given cluster.
func (c *Contents) isFromCluster(cluster uint64) bool {
	return slices.ContainsFunc(c.Full, func(f Full) bool { return f.ClusterID == cluster })
}

// Inspect lists the contents of a backup location. It fails for unreadable objects only if no other is readable, as with a wrong
// key.
func Inspect(ctx context.Context, location objectstore.Store) (*Contents, error) {
	c, err := inspect(ctx, location, func(string) bool { return true })
	if err == nil && len(c.unreadable) > 0 && len(c.Full) == 0 && c.marker.To == 0 {
		return nil, c.unreadable[0].err
	}
	return c, err
}

// listObjects returns the sorted names of the objects of a location. The destination of a schedule consists of the schedule's own
// directories, so that nothing else affects what it reports as restorable. Other locations exclude the destinations below them.
func listObjects(ctx context.Context, location objectstore.Store) (names []string, err error) {
	var nested []string
	for o, err := range location.List(ctx, "") {
		if err != nil {
			return nil, err
		}
		if dir, file := path.Split(o.Name); dir != "" && file == claimName {
			nested = append(nested, dir)
		}
		names = append(names, o.Name)
	}
	slices.Sort(names)
	scheduled := slices.Contains(names, claimName)
	return slices.DeleteFunc(names, func(name string) bool {
		return scheduled && !isScheduleObject(name) ||
			slices.ContainsFunc(nested, func(dir string) bool { return strings.HasPrefix(name, dir) })
	}), nil
}

// isScheduleObject reports whether a name is one of the places to which a schedule writes.
func isScheduleObject(name string) bool {
	dir, _ := path.Split(name)
	_, isFull := parseFullDir(dir)
	return isFull || name == claimName || strings.HasPrefix(name, logDir)
}

// inspect is Inspect for the objects that include accepts, and the end marker. known has end markers that are known from elsewhere.
func inspect(ctx context.Context, location objectstore.Store, include func(name string) bool, known ...link) (*Contents, error) {
	c := &Contents{location: location}
	var err error
	// A running log writes the end marker after its segments. In this order, the marker is never ahead of the listing.
	if c.marker, err = readEndMarker(ctx, location); err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.unreadable = append(c.unreadable, unreadable{logEnd, err})
	}
	for _, marker := range append(known, c.marker.link) {
		if s := (segment{link: marker}); s.To != 0 && !slices.Contains(c.log, s) {
			c.log = append(c.log, s)
		}
	}
	objects, err := listObjects(ctx, location)
	if err != nil {
		return nil, err
	}
	c.addObjects(ctx, slices.DeleteFunc(objects, func(name string) bool { return !include(name) }))
	slices.SortFunc(c.raw, func(a, b rawCopy) int { return cmp.Compare(a.TS, b.TS) })
	slices.SortFunc(c.Full, func(a, b Full) int { return cmp.Compare(a.TS, b.TS) })
	c.followChain()
	c.classify(ctx)
	return c, context.Cause(ctx) // the reads of a cancelled call say nothing about their objects
}

// addObjects records objects in c, and reads those that are manifests.
func (c *Contents) addObjects(ctx context.Context, objects []string) {
	files, finished := make(map[string]bool), make(map[string]bool) // directories with data files, and with a manifest
	for _, object := range objects {
		dir, name := path.Split(object)
		c.scheduled = c.scheduled || object == claimName
		if strings.HasSuffix(object, fileSuffix) {
			files[dir] = true
		} else if s, ok := parseSegment(object); ok {
			c.log = append(c.log, s)
		} else if notice, ok := parseNotice(object); ok {
			c.notices = append(c.notices, notice)
		} else if name == manifestName || name == rawManifestName {
			err := c.readManifest(ctx, dir, name)
			if errors.Is(err, fs.ErrNotExist) { // a schedule has deleted it since the listing
				continue
			}
			if finished[dir] = true; err != nil {
				c.unreadable = append(c.unreadable, unreadable{object, err})
			}
		}
	}
	for dir := range files {
		if !finished[dir] {
			c.unfinished = append(c.unfinished, dir)
		}
	}
	slices.Sort(c.unfinished)
}

// readManifest records the object dir+name in c if it is the manifest of a full backup or of a raw key copy.
func (c *Contents) readManifest(ctx context.Context, dir, name string) error {
	switch name {
	case manifestName:
		m, err := Read(ctx, objectstore.Below(c.location, dir))
		if err != nil {
			return err
		}
		c.Full = append(c.Full, Full{Dir: dir, Manifest: m})
	case rawManifestName:
		raw, err := readRawCopy(ctx, c.location, dir+name)
		if err != nil {
			return err
		}
		c.raw = append(c.raw, *raw)
	}
	return nil
}

// contiguousSegments returns the segments that cover the timestamps from..to, stopping at the first gap, and the timestamp that
// they reach.
func (c *Contents) contiguousSegments(from, to uint64) (log []segment, reach uint64) {
	reach = from
	for _, s := range c.log {
		if s.From > reach || reach >= to {
			break
		}
		if s.To > reach {
			log, reach = append(log, s), s.To
		}
	}
	return log, reach
}

// resumePoints returns the timestamps at which a log backup can resume, in order of preference: the end of the log, then the newest
// full backup if that is later.
func (c *Contents) resumePoints() (ends []uint64) {
	whole := c.wholeCluster()
	if len(whole) == 0 {
		return nil
	}
	end := c.end().ts
	if end > 0 {
		ends = append(ends, end)
	}
	if full := whole[len(whole)-1].TS; full > end {
		ends = append(ends, full)
	}
	return ends
}

// lastSegmentEnd returns the position that a segment continues if its log resumes at end, which is one of resumePoints. That is the
// start of the end marker that ends there, or else the end of a segment or a full backup.
func (c *Contents) lastSegmentEnd(end uint64) position {
	for _, s := range c.log {
		if s.name == "" && s.To == end {
			return s.start()
		}
	}
	if whole := c.wholeCluster(); end > c.end().ts {
		return whole[len(whole)-1].position()
	}
	return c.end()
}

// Range is a time range in which a point-in-time restore is possible.
type Range struct{ From, To time.Time }

// Ranges returns the restorable time ranges, oldest first. Without a log, each range is the single instant of a full backup.
func (c *Contents) Ranges() (all []Range) {
	reach := uint64(0)
	for _, f := range c.wholeCluster() {
		_, to := c.contiguousSegments(f.TS, latest)
		if f.TS > reach || len(all) == 0 {
			all = append(all, Range{From: utc(f.TS)})
		}
		reach = max(reach, to)
		all[len(all)-1].To = utc(reach)
	}
	return all
}

// latest is the largest timestamp.
const latest = 1<<64 - 1

// formatTS formats a timestamp for messages.
func formatTS(ts uint64) string { return tso.Time(ts).UTC().Format("2006-01-02 15:04:05.000") + " UTC" }
