package backup

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage/backuptask"
)

// ownContents is the part of a location that the schedules of this cluster have written. A schedule relies on nothing else, and
// deletes nothing else. Full has only the backups whose files all exist.
type ownContents struct {
	*Contents
	// dirs has the objects of each full backup, including unfinished, damaged and unreadable ones, by directory.
	dirs map[string][]string
	// damaged lists the directories of the full backups that lack files.
	damaged []string
}

// inspectOwn lists the objects of a location that have the names that a schedule gives, and times since the claim. It omits
// directories whose manifest was written by something else. known is as in inspect.
func inspectOwn(ctx context.Context, location objectstore.Store, claimed claim, known ...link) (_ *ownContents, err error) {
	own := &ownContents{dirs: make(map[string][]string)}
	own.Contents, err = inspect(ctx, location, func(name string) bool {
		if s, ok := parseSegment(name); ok {
			return name == segmentName(s.link) && s.From >= claimed.Since
		}
		if _, ok := parseNotice(name); ok {
			return true
		}
		dir, file := path.Split(name)
		if at, ok := parseFullDir(dir); !ok || at.Before(tso.Time(claimed.Since)) || !isBackupFile(file) {
			return false
		}
		own.dirs[dir] = append(own.dirs[dir], name)
		return true
	}, known...)
	if err != nil {
		return nil, err
	}
	own.Full = slices.DeleteFunc(own.Full, func(f Full) bool {
		switch {
		case !f.Scheduled || f.ClusterID != claimed.ClusterID || withoutTimeline(f.Dir) != fullDir(f.TS):
			delete(own.dirs, f.Dir)
		case !f.hasAllFiles(own.dirs[f.Dir]):
			own.damaged = append(own.damaged, f.Dir)
		default:
			return false
		}
		return true
	})
	return own, nil
}

// logDamage logs the backups on which the schedule cannot rely.
func (c *ownContents) logDamage(log *slog.Logger) {
	for _, dir := range c.damaged {
		log.Error("files of a scheduled full backup are missing", "backup", objectstore.Below(c.location, dir).String())
	}
	for _, u := range c.unreadable {
		log.Error("an object of a scheduled backup is unreadable", "err", u.err)
	}
}

// fullDirLayout is the time layout of the directories in which logs and schedules write their full backups.
const fullDirLayout = "full/2006-01-02T150405.000Z/"

func fullDir(ts uint64) string { return utc(ts).Format(fullDirLayout) }

func parseFullDir(dir string) (_ time.Time, ok bool) {
	dir = withoutTimeline(dir)
	at, err := time.Parse(fullDirLayout, dir)
	return at, err == nil && at.Format(fullDirLayout) == dir
}

// isBackupFile reports whether Write gives an object this name.
func isBackupFile(name string) bool {
	number, isData := strings.CutSuffix(strings.TrimPrefix(name, "raw-"), fileSuffix)
	return name == manifestName || name == backuptask.TokenName || isData && strings.Trim(number, "0123456789-") == ""
}

// hasAllFiles reports whether names, which are sorted, include all data files of f.
func (f *Full) hasAllFiles(names []string) bool {
	lacks := func(file File) bool {
		_, found := slices.BinarySearch(names, f.Dir+file.Name)
		return !found
	}
	return !slices.ContainsFunc(f.Files, lacks) &&
		(f.Raw == nil || !slices.ContainsFunc(f.Raw.Files, func(file RawFile) bool { return lacks(file.File) }))
}

// expire removes from c what no restore of the timestamp horizon, or of a later one, reads. It returns the names of these objects,
// in the order in which they must be deleted: a backup never has a manifest without its files, or a log with a gap.
//
// Such a restore begins with the base, which is the newest full backup on the chain at or before horizon, or with a later one.
// Unfinished backups after the base stay too, because a former owner may still complete them.
func (c *ownContents) expire(horizon uint64) (names []string) {
	base := -1
	for i, f := range c.Full {
		if f.TS <= horizon && f.standing == onChain {
			base = i
		}
	}
	if base < 0 {
		return nil
	}
	before, ts := c.Ranges(), c.Full[base].TS
	for _, dir := range slices.Sorted(maps.Keys(c.dirs)) {
		if dir < c.Full[base].Dir { // directories sort by time
			manifest := dir + manifestName
			names = append(append(names, manifest), slices.DeleteFunc(c.dirs[dir], func(name string) bool { return name == manifest })...)
			delete(c.dirs, dir)
		}
	}
	c.Full = c.Full[base:]
	expire := func(s segment) bool {
		expired := s.name != "" && s.To <= ts
		if expired {
			names = append(names, s.name)
		}
		return expired
	}
	c.stray = slices.DeleteFunc(c.stray, expire)
	c.log = slices.DeleteFunc(c.log, expire)
	if after := c.Ranges(); invariants.Enabled && !slices.Equal(rangesSince(before, utc(ts)), after) {
		panic(fmt.Sprintf("retention from %s changes the restorable times from %v to %v", formatTS(ts), before, after))
	}
	return names
}

// earliest returns the oldest full backup from which the log leads to its end without a gap. The log has been resumed at the given
// timestamp, and may not have a segment since. Full backups that the log has not reached yet count only if there is no other.
func (c *ownContents) earliest(resumed uint64) uint64 {
	end, whole := max(resumed, c.end().ts), c.wholeCluster()
	for _, f := range whole {
		if _, reach := c.contiguousSegments(f.TS, latest); reach >= end {
			return f.TS
		}
	}
	return whole[len(whole)-1].TS
}

// lastFull returns the timestamp of the newest full backup that is on the chain or awaits its confirmation, or zero.
func (c *ownContents) lastFull() (ts uint64) {
	for _, f := range c.Full {
		if f.standing == onChain || f.standing == pending {
			ts = f.TS
		}
	}
	return ts
}

// rangesSince returns the parts of ranges that are not before since.
func rangesSince(ranges []Range, since time.Time) (later []Range) {
	for _, r := range ranges {
		if r.From.Before(since) {
			r.From = since
		}
		if !r.To.Before(since) {
			later = append(later, r)
		}
	}
	return later
}

func deleteExpired(ctx context.Context, location objectstore.Store, names []string) error {
	for _, name := range names {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		if err := location.Delete(ctx, name); err != nil {
			return fmt.Errorf("delete expired backups: %w", err)
		}
	}
	return nil
}
