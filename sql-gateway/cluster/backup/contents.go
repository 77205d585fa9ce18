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

// Contents is what a place has: full backups, in it or in directories of it, and a log.
type Contents struct {
	place objectstore.Store
	// Full are the full backups, the oldest first.
	Full []Full
	log  []segment // by From
	raw  []rawCopy // the oldest first, without those of full backups
	// unfinished are directories with files of a full backup that has no manifest.
	unfinished []string
}

// Full is a full backup in a directory of a place; empty: it is the place itself.
type Full struct {
	Dir string
	*Manifest
}

// whole are the full backups that have all tables, which a log can continue.
func (c *Contents) whole() []Full {
	return slices.DeleteFunc(slices.Clone(c.Full), func(f Full) bool { return f.Part })
}

// isOf reports whether the backups are those of a cluster.
func (c *Contents) isOf(cluster uint64) bool {
	return slices.ContainsFunc(c.Full, func(f Full) bool { return f.ClusterID == cluster })
}

// segment is an object of the log. One without a name says that nothing has changed.
type segment struct {
	span
	name string
}

const (
	logDir = "log/"
	// logEnd is the name of a span, as JSON, at the end of the log in which nothing has changed.
	logEnd        = logDir + "end.json"
	segmentSuffix = ".log.zst"
)

// segmentName begins with the time of its end, for people.
func segmentName(s span) string {
	return tso.Time(s.To).UTC().Format(logDir+"2006-01-02/150405") + fmt.Sprintf("_%d_%d", s.From, s.To) + segmentSuffix
}

func parseSegment(name string) (s segment, ok bool) {
	_, file, _ := strings.Cut(strings.TrimSuffix(path.Base(name), segmentSuffix), "_")
	_, err := fmt.Sscanf(file, "%d_%d", &s.From, &s.To)
	s.name = name
	return s, err == nil && s.From < s.To && strings.HasPrefix(name, logDir) && strings.HasSuffix(name, segmentSuffix)
}

// Inspect finds out what a place has.
func Inspect(ctx context.Context, place objectstore.Store) (*Contents, error) {
	c := &Contents{place: place}
	files, finished := make(map[string]bool), make(map[string]bool) // directories with files, and with a manifest
	for o, err := range place.List(ctx, "") {
		if err != nil {
			return nil, err
		}
		if strings.HasSuffix(o.Name, fileSuffix) {
			dir, _ := path.Split(o.Name)
			files[dir] = true
		}
		if s, ok := parseSegment(o.Name); ok {
			c.log = append(c.log, s)
			continue
		}
		dir, name := path.Split(o.Name)
		finished[dir] = finished[dir] || name == manifestName || name == rawManifestName
		if err := c.readManifest(ctx, dir, name); err != nil {
			return nil, err
		}
	}
	if err := c.readEnd(ctx); err != nil {
		return nil, err
	}
	for dir := range files {
		if !finished[dir] {
			c.unfinished = append(c.unfinished, dir)
		}
	}
	slices.Sort(c.unfinished)
	slices.SortFunc(c.raw, func(a, b rawCopy) int { return cmp.Compare(a.TS, b.TS) })
	slices.SortFunc(c.Full, func(a, b Full) int { return cmp.Compare(a.TS, b.TS) })
	slices.SortFunc(c.log, func(a, b segment) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) })
	return c, nil
}

// readManifest reads a file if it describes a backup.
func (c *Contents) readManifest(ctx context.Context, dir, name string) error {
	switch name {
	case manifestName:
		m, err := Read(ctx, objectstore.Below(c.place, dir))
		if err != nil {
			return err
		}
		c.Full = append(c.Full, Full{Dir: dir, Manifest: m})
	case rawManifestName:
		raw, err := readRawCopy(ctx, c.place, dir+name)
		if err != nil {
			return err
		}
		c.raw = append(c.raw, *raw)
	}
	return nil
}

func (c *Contents) readEnd(ctx context.Context) error {
	r, err := c.place.Get(ctx, logEnd)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var s segment
	err = json.NewDecoder(r).Decode(&s.span)
	if err = errors.Join(err, r.Close()); err != nil {
		return fmt.Errorf("%s in %s: %w", logEnd, c.place, err)
	}
	c.log = append(c.log, s)
	return nil
}

func writeEnd(ctx context.Context, place objectstore.Store, s span) error {
	return place.Put(ctx, logEnd, func(w io.Writer) error { return json.NewEncoder(w).Encode(s) })
}

// follow returns the segments between two timestamps, up to the first gap, and the timestamp that they reach.
func (c *Contents) follow(from, to uint64) (log []segment, reach uint64) {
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

// ends are the timestamps that a log can continue from: its end, and that of a later full backup.
func (c *Contents) ends() (ends []uint64) {
	whole := c.whole()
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

// lastSegment is the end of the last segment before an end of the log: nothing was committed since.
func (c *Contents) lastSegment(end uint64) uint64 {
	for _, s := range c.log {
		if s.name == "" && s.To == end {
			return s.From
		}
	}
	return end
}

// Source is what a state is restored from: a full backup, and the changes since.
type Source struct {
	Full
	place objectstore.Store
	log   []segment
	// At is the timestamp of the state.
	At uint64
	// raw are the raw keys, as they were at rawTS or soon after; nil: there are none.
	raw   *RawKeys
	rawTS uint64
}

// Range is a span of time in which the state of any moment can be restored.
type Range struct{ From, To time.Time }

// Ranges are the times that can be restored, the oldest first. Without a log they are moments.
func (c *Contents) Ranges() (all []Range) {
	reach := uint64(0)
	for _, f := range c.whole() {
		_, to := c.follow(f.TS, latest)
		if f.TS > reach || len(all) == 0 {
			all = append(all, Range{From: tso.Time(f.TS).UTC()})
		}
		reach = max(reach, to)
		all[len(all)-1].To = tso.Time(reach).UTC()
	}
	return all
}

// latest is the end of time.
const latest = 1<<64 - 1

// Source finds what has the state of a timestamp; 0 is the newest.
func (c *Contents) Source(at uint64) (*Source, error) {
	s, err := c.source(at)
	if err == nil {
		s.raw, s.rawTS = c.rawAt(&s.Full, s.At)
	}
	return s, err
}

func (c *Contents) source(at uint64) (*Source, error) {
	if len(c.Full) == 0 {
		return nil, fmt.Errorf("%s has no finished backup", c.place)
	}
	at = cmp.Or(at, latest)
	full := c.whole()
	if len(full) == 0 {
		full = c.Full
	}
	i := len(full) - 1
	for i >= 0 && full[i].TS > at {
		i--
	}
	if i < 0 {
		return nil, fmt.Errorf("the oldest backup in %s is of %s", c.place, timeOf(full[0].TS))
	}
	s := &Source{Full: full[i], place: c.place, At: full[i].TS}
	if !s.Part {
		s.log, s.At = c.follow(s.TS, at)
	}
	if at == latest || s.At >= at {
		s.At = min(s.At, at)
		return s, nil
	}
	for _, later := range c.log {
		if later.From > s.At {
			return nil, fmt.Errorf("the log in %s has no changes between %s and %s", c.place, timeOf(s.At), timeOf(later.From))
		}
	}
	return nil, fmt.Errorf("%s ends at %s: a later state cannot be restored", c.place, timeOf(s.At))
}

// timeOf is a timestamp for people.
func timeOf(ts uint64) string { return tso.Time(ts).UTC().Format("2006-01-02 15:04:05.000") + " UTC" }

// Time is that of the state.
func (s *Source) Time() time.Time { return tso.Time(s.At).UTC() }
