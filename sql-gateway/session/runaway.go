package session

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/planner"
)

// runawayWatcher matches one statement against the runaway query watches of its resource group. If the statement exceeds the
// group's limits, it adds a watch for similar statements.
//
// The session's goroutine creates it. The governor may call quarantine from another goroutine while the statement runs, which is
// why plan is atomic. wait is called only after the statement has ended.
type runawayWatcher struct {
	srv       *Server
	snapshot  *schema.Snapshot
	group     *schema.ResourceGroup
	text      string
	digest    func() string
	needsPlan bool                   // a watch needs the plan digest
	plan      atomic.Pointer[string] // the plan digest, once it is known
	added     chan struct{}          // closed when adding a watch has succeeded or failed; nil if none is added
}

const (
	// watchTextMax is the maximum length in bytes of the text of a watch. Every gateway holds these texts in memory.
	watchTextMax = 64 << 10
	// watchWait limits how long a runaway query waits for its watch to take effect on all gateways.
	watchWait = time.Minute
)

// normalizeWatchText returns the part of a statement's text that an EXACT watch compares.
func normalizeWatchText(text string) string { return strings.Trim(text, "; \t\r\n") }

func (s *Session) newWatcher(st *statement, snapshot *schema.Snapshot, group *schema.ResourceGroup) *runawayWatcher {
	mode := s.parser.mode
	w := &runawayWatcher{
		srv: s.srv, snapshot: snapshot, group: group, text: normalizeWatchText(st.text),
		digest: func() string { return s.srv.stats.insight.Digest(st.digestText(), mode).Hash },
	}
	if _, explains := st.node.(*ast.ExplainStmt); !explains {
		w.needsPlan = group.QueryLimit != nil && group.QueryLimit.Watch == schema.WatchPlan || len(w.watches(schema.WatchPlan)) > 0
	}
	return w
}

func (w *runawayWatcher) watches(by string) map[string]*schema.RunawayWatch {
	return w.snapshot.WatchesOn(schema.WatchList{Group: w.group.Name, By: by})
}

// byText returns the watch that matches the statement's text or SQL digest, or nil. It needs no plan.
func (w *runawayWatcher) byText() *schema.RunawayWatch {
	if found := activeWatch(w.watches(schema.WatchExact)[w.text]); found != nil {
		return found
	}
	if similar := w.watches(schema.WatchSimilar); len(similar) > 0 {
		return activeWatch(similar[w.digest()])
	}
	return nil
}

// byPlan returns the watch that matches the statement's plan digest, or nil.
func (w *runawayWatcher) byPlan(q *planner.Query) *schema.RunawayWatch {
	digest := planDigest(w.srv.stats.insight, q)
	w.plan.Store(&digest)
	return activeWatch(w.watches(schema.WatchPlan)[digest])
}

// activeWatch returns w, or nil if w is nil or has expired.
func activeWatch(w *schema.RunawayWatch) *schema.RunawayWatch {
	if w == nil || w.Ended(time.Now()) {
		return nil
	}
	return w
}

// watchKey returns the key by which a watch of the given kind would match the statement, or "" if there is none.
func (w *runawayWatcher) watchKey(by string) string {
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

// quarantine adds, in the background, the watch that the group's QUERY_LIMIT specifies. rule describes the limit that the statement
// exceeded.
func (w *runawayWatcher) quarantine(rule string) {
	l, begin := w.group.QueryLimit, time.Now()
	watch := schema.RunawayWatch{
		WatchList: schema.WatchList{Group: w.group.Name, By: l.Watch}, Text: w.watchKey(l.Watch),
		Action: l.Action, SwitchGroup: l.SwitchGroup,
		Begin: begin.Unix(), Source: w.srv.cluster.addr, Rule: rule,
	}
	if watch.Text == "" {
		return
	}
	if l.WatchTime > 0 {
		watch.End = begin.Add(l.WatchTime).Unix()
	}
	w.added = make(chan struct{})
	w.srv.tasks.Go(func() {
		defer close(w.added)
		if activeWatch(w.srv.catalog.Current().WatchesOn(watch.WatchList)[watch.Text]) != nil {
			return // another statement has already added the watch
		}
		ctx, cancel := context.WithTimeout(w.srv.tasks.ctx, watchWait)
		defer cancel()
		if _, err := w.srv.catalog.AddRunawayWatch(ctx, watch); err != nil {
			w.srv.log.Warn("cannot add runaway watch", "group", watch.Group, "err", err)
		}
	})
}

// wait blocks until the watch that quarantine is adding is in effect, so that it is active by the time the client learns of the
// runaway query. w may be nil.
func (w *runawayWatcher) wait() {
	if w != nil && w.added != nil {
		<-w.added
	}
}

// planDigest returns a hash that is equal for plans that differ only in literals and estimates.
func planDigest(in *insight.Recorder, q *planner.Query) string {
	_, rows := q.ExplainRows(nil)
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
