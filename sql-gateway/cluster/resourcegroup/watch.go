package resourcegroup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/internal/taskgroup"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// Watches manages the runaway query watches, which are stored in the catalog. It is safe for concurrent use.
type Watches struct {
	Catalog *catalog.Catalog
	// Tasks runs the goroutines that add watches.
	Tasks *taskgroup.Group
	// Source is the address of this gateway.
	Source string
	Clock  *clusterclock.Clock
	Log    *slog.Logger
}

// Watcher matches one statement against the runaway query watches of its resource group. If the statement exceeds the
// group's limits, it adds a watch for similar statements.
//
// The session's goroutine creates it. The governor may call Quarantine from another goroutine while the statement runs, which is
// why plan is atomic. Wait is called only after the statement has ended.
type Watcher struct {
	all      *Watches
	snapshot *schema.Snapshot
	group    *schema.ResourceGroup
	text     string
	digest   func() string
	plan     atomic.Pointer[string] // the plan digest, once it is known
	added    chan struct{}          // closed when adding a watch has succeeded or failed; nil if none is added
}

const (
	// watchTextMax is the maximum length in bytes of the text of a watch. Every gateway holds these texts in memory.
	watchTextMax = 64 << 10
	// watchWait limits how long a runaway query waits for its watch to take effect on all gateways.
	watchWait = time.Minute
)

// normalizeWatchText returns the part of a statement's text that an EXACT watch compares.
func normalizeWatchText(text string) string { return strings.Trim(text, "; \t\r\n") }

// NewWatcher returns the watcher for a statement of group. digest computes the statement's SQL digest.
func (ws *Watches) NewWatcher(snapshot *schema.Snapshot, group *schema.ResourceGroup, text string, digest func() string) *Watcher {
	return &Watcher{all: ws, snapshot: snapshot, group: group, text: normalizeWatchText(text), digest: digest}
}

// NeedsPlan reports whether a watch needs the statement's plan digest.
func (w *Watcher) NeedsPlan() bool {
	return w.group.QueryLimit != nil && w.group.QueryLimit.Watch == schema.WatchPlan || len(w.watches(schema.WatchPlan)) > 0
}

func (w *Watcher) watches(by string) map[string]*schema.RunawayWatch {
	return w.snapshot.WatchesOn(schema.WatchList{Group: w.group.Name, By: by})
}

// ByText returns the watch that matches the statement's text or SQL digest, or nil. It needs no plan.
func (w *Watcher) ByText() *schema.RunawayWatch {
	if found := w.all.active(w.watches(schema.WatchExact)[w.text]); found != nil {
		return found
	}
	if similar := w.watches(schema.WatchSimilar); len(similar) > 0 {
		return w.all.active(similar[w.digest()])
	}
	return nil
}

// ByPlan returns the watch that matches the statement's plan digest, or nil.
func (w *Watcher) ByPlan(digest string) *schema.RunawayWatch {
	w.plan.Store(&digest)
	return w.all.active(w.watches(schema.WatchPlan)[digest])
}

// active returns w, or nil if w is nil or has expired.
func (ws *Watches) active(w *schema.RunawayWatch) *schema.RunawayWatch {
	if w == nil || w.Ended(ws.Clock.Now()) {
		return nil
	}
	return w
}

// watchKey returns the key by which a watch of the given kind would match the statement, or "" if there is none.
func (w *Watcher) watchKey(by string) string {
	switch by {
	case schema.WatchSimilar:
		return w.digest()
	case schema.WatchPlan:
		if digest := w.plan.Load(); digest != nil {
			return *digest
		}
		return ""
	}
	if len(w.text) > watchTextMax {
		return ""
	}
	return w.text
}

// Quarantine adds, in the background, the watch that the group's QUERY_LIMIT specifies. rule describes the limit that the statement
// exceeded.
func (w *Watcher) Quarantine(rule string) {
	l, begin := w.group.QueryLimit, w.all.Clock.Now()
	watch := schema.RunawayWatch{
		WatchList: schema.WatchList{Group: w.group.Name, By: l.Watch}, Text: w.watchKey(l.Watch),
		Action: l.Action, SwitchGroup: l.SwitchGroup,
		Begin: begin.Unix(), Source: w.all.Source, Rule: rule,
	}
	if watch.Text == "" {
		return
	}
	if l.WatchTime > 0 {
		watch.End = begin.Add(l.WatchTime).Unix()
	}
	w.added = make(chan struct{})
	w.all.Tasks.Go(func() {
		defer close(w.added)
		if w.all.active(w.all.Catalog.Current().WatchesOn(watch.WatchList)[watch.Text]) != nil {
			return // another statement has already added the watch
		}
		ctx, cancel := context.WithTimeout(w.all.Tasks.Context(), watchWait)
		defer cancel()
		if _, err := w.all.Catalog.AddRunawayWatch(ctx, watch); err != nil {
			w.all.Log.Warn("cannot add runaway watch", "group", watch.Group, "err", err)
		}
	})
}

// Wait blocks until the watch that Quarantine is adding is in effect, so that it is active by the time the client learns of the
// runaway query. w may be nil.
func (w *Watcher) Wait() {
	if w != nil && w.added != nil {
		<-w.added
	}
}

// PlanDigest returns a hash that is equal for plans that differ only in literals and estimates. rows are those of EXPLAIN.
func PlanDigest(in *insight.Recorder, rows [][]string) string {
	h := sha256.New()
	for _, row := range rows {
		id, task, access, info := row[0], row[2], row[3], row[4]
		kind := strings.Map(func(r rune) rune { // strip the operator's number
			if r >= '0' && r <= '9' {
				return -1
			}
			return r
		}, id)
		h.Write([]byte(strings.Join([]string{kind, task, access, in.Digest(info, 0).Text}, "\t") + "\n"))
	}
	return hex.EncodeToString(h.Sum(nil))
}

// RemoveEnded deletes expired runaway watches from the catalog.
func (ws *Watches) RemoveEnded(ctx context.Context) {
	now := ws.Clock.Reached()
	ended := func(w *schema.RunawayWatch) bool { return w.Ended(now) }
	if !slices.ContainsFunc(ws.Catalog.Current().RunawayWatches(), ended) {
		return
	}
	if _, err := ws.Catalog.RemoveRunawayWatches(ctx, ended); err != nil && ctx.Err() == nil {
		ws.Log.Warn("cannot remove expired runaway watches", "err", err)
	}
}
