package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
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
	log  []segment // sorted by From
	raw  []rawCopy // oldest first; excludes the raw keys of full backups
	// unfinished lists the directories that have data files but no manifest.
	unfinished []string
	// scheduled is set if the location is, or was, the destination of a schedule.
	scheduled bool
	// historyID is that of the end marker.
	historyID string
}

// Full is a full backup in a backup location. Dir is its directory, or empty for the root of the location.
type Full struct {
	Dir string
	*Manifest
}

// wholeCluster returns the full backups that contain all tables. Only these can be the base of a log.
func (c *Contents) wholeCluster() []Full {
	return slices.DeleteFunc(slices.Clone(c.Full), func(f Full) bool { return f.Part })
}

// isFromCluster reports whether any of the full backups was taken from the given cluster.
func (c *Contents) isFromCluster(cluster uint64) bool {
	return slices.ContainsFunc(c.Full, func(f Full) bool { return f.ClusterID == cluster })
}

// segment identifies one object of the log. A segment without a name is the end marker: nothing was committed in its span.
type segment struct {
	span
	name string
}

const (
	logDir = "log/"
	// logEnd is the name of the end marker. It holds an endMarker as JSON.
	logEnd        = logDir + "end.json"
	segmentSuffix = ".log.zst"
)

// segmentName returns the object name of the segment for s. For human readers, the name starts with the end time.
func segmentName(s span) string {
	return tso.Time(s.To).UTC().Format(logDir+"2006-01-02/150405") + fmt.Sprintf("_%d_%d", s.From, s.To) + segmentSuffix
}

func parseSegment(name string) (s segment, ok bool) {
	_, file, _ := strings.Cut(strings.TrimSuffix(path.Base(name), segmentSuffix), "_")
	_, err := fmt.Sscanf(file, "%d_%d", &s.From, &s.To)
	s.name = name
	return s, err == nil && s.From < s.To && strings.HasPrefix(name, logDir) && strings.HasSuffix(name, segmentSuffix)
}

// Inspect lists the contents of a backup location.
func Inspect(ctx context.Context, location objectstore.Store) (*Contents, error) {
	return inspect(ctx, location, func(string) bool { return true })
}

// listObjects returns the names of the objects of a location. The destination of a schedule consists of the schedule's own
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

// inspect is Inspect for the objects that include accepts, and the end marker.
func inspect(ctx context.Context, location objectstore.Store, include func(name string) bool) (*Contents, error) {
	c := &Contents{location: location}
	// A running log writes the end marker after its segments. In this order, the marker is never ahead of the listing.
	if err := c.readEndMarker(ctx); err != nil {
		return nil, err
	}
	files, finished := make(map[string]bool), make(map[string]bool) // directories with data files, and with a manifest
	objects, err := listObjects(ctx, location)
	if err != nil {
		return nil, err
	}
	for _, object := range objects {
		if !include(object) {
			continue
		}
		c.scheduled = c.scheduled || object == claimName
		if strings.HasSuffix(object, fileSuffix) {
			dir, _ := path.Split(object)
			files[dir] = true
		}
		if s, ok := parseSegment(object); ok {
			c.log = append(c.log, s)
			continue
		}
		dir, name := path.Split(object)
		switch err := c.readManifest(ctx, dir, name); {
		case errors.Is(err, fs.ErrNotExist): // a schedule has deleted it since the listing
		case err != nil:
			return nil, err
		case name == manifestName, name == rawManifestName:
			finished[dir] = true
		}
	}
	for dir := range files {
		if !finished[dir] {
			c.unfinished = append(c.unfinished, dir)
		}
	}
	slices.Sort(c.unfinished)
	slices.SortFunc(c.raw, func(a, b rawCopy) int { return cmp.Compare(a.TS, b.TS) })
	slices.SortFunc(c.Full, func(a, b Full) int { return cmp.Compare(a.TS, b.TS) })
	c.sortLog()
	return c, nil
}

func (c *Contents) sortLog() {
	slices.SortFunc(c.log, func(a, b segment) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) })
}

// addEndMarker adds an end marker that is known from elsewhere.
func (c *Contents) addEndMarker(s span) {
	c.log = append(c.log, segment{span: s})
	c.sortLog()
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

// endMarker has a span after the last segment in which nothing was committed. The span may be empty. Either way, it reveals the
// loss of the last segments.
type endMarker struct {
	span
	// HistoryID is LogOptions.HistoryID at the end of the span. Earlier releases did not record it.
	HistoryID string `json:"history_id,omitempty"`
}

func (c *Contents) readEndMarker(ctx context.Context) error {
	var m endMarker
	err := readJSON(ctx, c.location, logEnd, &m)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	c.log, c.historyID = append(c.log, segment{span: m.span}), m.HistoryID
	return nil
}

func writeEndMarker(ctx context.Context, location objectstore.Store, m endMarker) error {
	return location.Put(ctx, logEnd, func(w io.Writer) error { return json.NewEncoder(w).Encode(m) })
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
	end := uint64(0)
	for _, s := range c.log {
		end = max(end, s.To)
	}
	if end > 0 {
		ends = append(ends, end)
	}
	if full := whole[len(whole)-1].TS; full > end {
		ends = append(ends, full)
	}
	return ends
}

// lastSegmentEnd returns the start of the end marker that ends at end, which is where the last real segment ends. Without such a
// marker it returns end.
func (c *Contents) lastSegmentEnd(end uint64) uint64 {
	for _, s := range c.log {
		if s.name == "" && s.To == end {
			return s.From
		}
	}
	return end
}

// Source is the input of a restore: a full backup and the log segments that follow it.
type Source struct {
	Full
	location objectstore.Store
	log      []segment
	// At is the timestamp to restore to.
	At uint64
	// raw describes the raw keys, which were read at rawTS or soon after. It is nil if there are none.
	raw   *RawKeys
	rawTS uint64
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

// Source returns the full backup and the log segments that restore timestamp at. Zero selects the newest state. It is an
// error if a gap in the log precedes that.
func (c *Contents) Source(at uint64) (*Source, error) {
	if len(c.Full) == 0 {
		return nil, fmt.Errorf("%s has no finished backup", c.location)
	}
	full := c.wholeCluster()
	if len(full) == 0 {
		full = c.Full
	}
	i := len(full) - 1
	for i >= 0 && full[i].TS > cmp.Or(at, latest) {
		i--
	}
	if i < 0 {
		return nil, fmt.Errorf("the oldest backup in %s was taken at %s", c.location, formatTS(full[0].TS))
	}
	return c.sourceFrom(full[i], at)
}

// sourceFrom is like Source for a given full backup.
func (c *Contents) sourceFrom(full Full, at uint64) (*Source, error) {
	at = cmp.Or(at, latest)
	s := &Source{Full: full, location: c.location, At: full.TS}
	if !s.Part {
		s.log, s.At = c.contiguousSegments(s.TS, at)
		if g, ok := c.gapAfter(s.At); ok && s.At < at {
			return nil, fmt.Errorf("%w: to restore the last state before it, use --at %d or RESTORED_TS = '%[2]d'", c.gapError(g), s.At)
		}
	}
	if at != latest && s.At < at {
		return nil, fmt.Errorf("%s ends at %s: a later state cannot be restored", c.location, formatTS(s.At))
	}
	s.At = min(s.At, at)
	s.raw, s.rawTS = c.rawAt(&s.Full, s.At)
	return s, nil
}

// formatTS formats a timestamp for messages.
func formatTS(ts uint64) string { return tso.Time(ts).UTC().Format("2006-01-02 15:04:05.000") + " UTC" }

// Time returns s.At as a time in UTC.
func (s *Source) Time() time.Time { return utc(s.At) }
