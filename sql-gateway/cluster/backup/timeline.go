package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/zeebo/xxh3"
)

// A timeline identifies one run of a log writer, or one full backup or raw key copy. It exists only in the memory of its writer, so
// a copy of the cluster's directories never continues it. docs/internals/backup-timelines.md has the design.
//
// Its text is the kind, the site in 8 hexadecimal digits, a hyphen and 16 random digits. Objects of format 1 have the empty
// timeline.
type timeline string

// The kinds of timelines.
const (
	logKind      = "l"
	snapshotKind = "s" // a full backup or a raw key copy
)

// isValid reports whether t has the form of a timeline that is not empty.
func (t timeline) isValid() bool {
	const hex = "0123456789abcdef"
	return len(t) == 26 && (t[:1] == logKind || t[:1] == snapshotKind) && t[9] == '-' && strings.Trim(string(t[1:]), hex) == "-"
}

// noTimeline stands for the empty timeline in the names of objects.
const noTimeline = "0"

func (t timeline) inName() string { return cmp.Or(string(t), noTimeline) }

// parseTimeline is the inverse of inName.
func parseTimeline(text string) (_ timeline, ok bool) {
	if text == noTimeline {
		return "", true
	}
	return timeline(text), timeline(text).isValid()
}

// inDir returns the name of a directory, which ends in a slash, with t added.
func (t timeline) inDir(dir string) string {
	if t == "" {
		return dir
	}
	return strings.TrimSuffix(dir, "/") + "_" + string(t) + "/"
}

// withoutTimeline is the inverse of inDir.
func withoutTimeline(dir string) string {
	if i := strings.LastIndexByte(dir, '_'); i >= 0 && timeline(strings.TrimSuffix(dir[i+1:], "/")).isValid() {
		return dir[:i] + "/"
	}
	return dir
}

// site returns the result of siteOf for the writer, or "" for the empty timeline.
func (t timeline) site() string {
	if !t.isValid() {
		return ""
	}
	return string(t[1:9])
}

// Origin supplies what a writer needs to begin timelines. Both fields are required.
type Origin struct {
	// Members returns the cluster's placement drivers, and their leader.
	Members func(context.Context) ([]*pdpb.Member, *pdpb.Member, error)
	// Random returns numbers that differ between processes.
	Random func() uint64
}

// drivers returns the sorted URLs of the placement drivers.
func (o Origin) drivers(ctx context.Context) (urls []string, err error) {
	members, _, err := o.Members(ctx)
	for _, m := range members {
		urls = append(urls, m.ClientUrls...)
	}
	slices.Sort(urls)
	return urls, err
}

// siteOf returns a hash of the result of Origin.drivers. It is evidence of which cluster is the copy, but no proof: only the choice
// between a warning and an error depends on it.
func siteOf(drivers []string) string {
	return fmt.Sprintf("%08x", xxh3.HashString(strings.Join(drivers, ","))>>32)
}

func (o Origin) newTimeline(ctx context.Context, kind string) (timeline, error) {
	drivers, err := o.drivers(ctx)
	if err != nil {
		return "", err
	}
	return makeTimeline(kind, siteOf(drivers), o.Random()), nil
}

func makeTimeline(kind, site string, random uint64) timeline {
	return timeline(fmt.Sprintf("%s%s-%016x", kind, site, random))
}

// position is the history that the writer of a timeline has read up to a timestamp.
type position struct {
	timeline timeline
	ts       uint64
}

// String returns TIMELINE@TIMESTAMP.
func (p position) String() string { return fmt.Sprintf("%s@%d", p.timeline.inName(), p.ts) }

func parsePosition(text string) (p position, ok bool) {
	name, number, _ := strings.Cut(text, "@")
	p.timeline, ok = parseTimeline(name)
	ts, err := strconv.ParseUint(number, 10, 64)
	p.ts = ts
	return p, ok && err == nil
}

// MarshalJSON implements json.Marshaler. A position without a timeline is a number, as in format 1.
func (p position) MarshalJSON() ([]byte, error) {
	if p.timeline == "" {
		return json.Marshal(p.ts)
	}
	return json.Marshal(p.String())
}

// UnmarshalJSON implements json.Unmarshaler.
func (p *position) UnmarshalJSON(data []byte) error {
	var text string
	if json.Unmarshal(data, &text) != nil {
		*p = position{}
		return json.Unmarshal(data, &p.ts)
	}
	parsed, ok := parsePosition(text)
	if !ok {
		return fmt.Errorf("invalid position %q: want TIMELINE@TIMESTAMP", text)
	}
	*p = parsed
	return nil
}

// lineage has the timeline of a link, and that of the segment or full backup which the link continues.
type lineage struct {
	Timeline timeline `json:"timeline,omitempty"`
	Previous timeline `json:"previous,omitempty"`
}

// link is a log segment or an end marker, as a part of a chain. A link without a timeline never continues one that has a timeline.
type link struct {
	span
	lineage
}

func (l link) start() position { return position{l.Previous, l.From} }
func (l link) end() position   { return position{l.Timeline, l.To} }

// linkBetween returns the link that leads from one position to another.
func linkBetween(start, end position) link {
	return link{span{start.ts, end.ts}, lineage{Timeline: end.timeline, Previous: start.timeline}}
}

// formatOf returns the format of an object with the timeline t.
func formatOf(t timeline) int {
	if t == "" {
		return 1
	}
	return Format
}
