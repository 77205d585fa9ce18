package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/files/objectstore"
)

// branch is evidence that a history other than the chain's has continued from a position. It is the notice of a writer that has
// stopped, or the first segment of one that has lost a race.
type branch struct {
	from position // zero if the location no longer has the common part
	site string
	name string // of the object
}

const (
	noticePrefix = logDir + "stopped_"
	noticeSuffix = ".json"
)

// newNotice returns the notice of a writer at site, whose cluster has the chain up to from.
func newNotice(site string, from position) branch {
	return branch{from, site, fmt.Sprintf("%s%s_%s_%d%s", noticePrefix, site, from.timeline.inName(), from.ts, noticeSuffix)}
}

func parseNotice(name string) (_ branch, ok bool) {
	site, rest, _ := strings.Cut(strings.TrimSuffix(strings.TrimPrefix(name, noticePrefix), noticeSuffix), "_")
	from, ok := parsePosition(strings.Replace(rest, "_", "@", 1))
	b := newNotice(site, from)
	return b, ok && b.name == name
}

// writeNotice stores b. Programs read only its name; the contents are for the operator.
func writeNotice(ctx context.Context, location objectstore.Store, b branch, drivers []string) error {
	return location.Put(ctx, b.name, func(w io.Writer) error {
		return json.NewEncoder(w).Encode(map[string]any{"format": Format, "placement_drivers": drivers})
	})
}

// branches returns the notices, and the beginnings of the stray parts of the log.
func (c *Contents) branches() []branch {
	all, ends := slices.Clone(c.notices), make(map[position]bool)
	for _, s := range c.stray {
		ends[s.end()] = true
	}
	for _, s := range c.stray {
		if !ends[s.start()] {
			all = append(all, branch{s.start(), s.Timeline.site(), s.name})
		}
	}
	return all
}

// isDisplaced reports whether b is probably the original's history, and the chain that of a copy which wrote first: b has kept the
// site of the common part, and the chain has left it.
func (c *Contents) isDisplaced(b branch) bool {
	next := slices.IndexFunc(c.log, func(s segment) bool { return s.To > b.from.ts })
	return b.from.timeline != "" && c.hasPosition(b.from) && b.site == b.from.timeline.site() &&
		next >= 0 && c.log[next].Timeline.site() != b.site
}

// checkDisplaced returns an error if the newest state is probably that of a copy.
func (c *Contents) checkDisplaced() (err error) {
	for _, b := range c.branches() {
		if c.isDisplaced(b) {
			err = errors.Join(err, fmt.Errorf("the backups in %s after %s are probably those of a copy: a cluster at other addresses has "+
				"displaced their writer. To restore the last state before that, use --at %d or RESTORED_TS = '%[3]d'. To accept the later "+
				"ones, name a later time, or delete %s", c.location, formatTS(b.from.ts), b.from.ts, b.name))
		}
	}
	return err
}

// branchWarnings describes the branches that begin before the timestamp at.
func (c *Contents) branchWarnings(at uint64) (all []string) {
	for _, b := range c.branches() {
		if b.from.ts >= at {
			continue
		}
		since := ""
		if b.from.ts != 0 {
			since = " after " + formatTS(b.from.ts)
		}
		all = append(all, fmt.Sprintf("another writer, such as a copy of the cluster, has tried to continue the log in %s%s (%s). "+
			"Nothing of it is used: check that the backups are those of the right cluster", c.location, since, b.name))
	}
	return all
}
