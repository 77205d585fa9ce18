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

// watcher finds the watch that a statement meets, and makes one for others like it if it is a runaway query itself.
type watcher struct {
	srv    *Server
	now    *schema.Snapshot
	group  *schema.ResourceGroup
	text   string
	digest func() string
	plans  bool                   // the digest of the plan matters
	plan   atomic.Pointer[string] // that digest, once it is known
	made   chan struct{}          // closed when the watch holds, or cannot be made; nil: none is being made
}

const (
	// watchTextMax bounds the texts that watches know statements by, in bytes: all gateways have them in memory.
	watchTextMax = 64 << 10
	// watchWait bounds how long a runaway query waits until all gateways watch for others like it.
	watchWait = time.Minute
)

// watchedText is what of a text has to be the same.
func watchedText(text string) string { return strings.Trim(text, "; \t\r\n") }

func (s *Session) newWatcher(st *statement, now *schema.Snapshot, group *schema.ResourceGroup) *watcher {
	mode := s.parser.mode
	w := &watcher{srv: s.srv, now: now, group: group, text: watchedText(st.text), digest: func() string { return s.srv.stats.insight.Digest(st.digestible(), mode).Hash }}
	if _, explains := st.node.(*ast.ExplainStmt); !explains {
		w.plans = group.QueryLimit != nil && group.QueryLimit.Watch == schema.WatchPlan || len(w.watches(schema.WatchPlan)) > 0
	}
	return w
}

func (w *watcher) watches(by string) map[string]*schema.RunawayWatch {
	return w.now.WatchesOn(schema.WatchList{Group: w.group.Name, By: by})
}

// byText finds the watch that the statement meets before it is planned, nil if there is none.
func (w *watcher) byText() *schema.RunawayWatch {
	if found := holding(w.watches(schema.WatchExact)[w.text]); found != nil {
		return found
	}
	if similar := w.watches(schema.WatchSimilar); len(similar) > 0 {
		return holding(similar[w.digest()])
	}
	return nil
}

// byPlan finds the watch that the statement meets by its plan, nil if there is none.
func (w *watcher) byPlan(q *planner.Query) *schema.RunawayWatch {
	digest := planDigest(w.srv.stats.insight, q)
	w.plan.Store(&digest)
	return holding(w.watches(schema.WatchPlan)[digest])
}

func holding(w *schema.RunawayWatch) *schema.RunawayWatch {
	if w == nil || w.Ended(time.Now()) {
		return nil
	}
	return w
}

// known is what watches of a kind know the statement by, empty if there is nothing.
func (w *watcher) known(by string) string {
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

// quarantine begins to make a watch as the group wants it, because the statement has exceeded the bound that rule tells.
func (w *watcher) quarantine(rule string) {
	l, begin := w.group.QueryLimit, time.Now()
	watch := schema.RunawayWatch{
		WatchList: schema.WatchList{Group: w.group.Name, By: l.Watch}, Text: w.known(l.Watch), Action: l.Action, SwitchGroup: l.SwitchGroup,
		Begin: begin.Unix(), Source: w.srv.cluster.addr, Rule: rule,
	}
	if watch.Text == "" {
		return
	}
	if l.WatchTime > 0 {
		watch.End = begin.Add(l.WatchTime).Unix()
	}
	w.made = make(chan struct{})
	w.srv.tasks.Go(func() {
		defer close(w.made)
		if holding(w.srv.catalog.Current().WatchesOn(watch.WatchList)[watch.Text]) != nil {
			return // another such statement was faster
		}
		ctx, cancel := context.WithTimeout(w.srv.tasks.ctx, watchWait)
		defer cancel()
		if _, err := w.srv.catalog.AddRunawayWatch(ctx, watch); err != nil {
			w.srv.log.Warn("cannot watch for runaway queries", "group", watch.Group, "err", err)
		}
	})
}

// wait is called when the statement has ended. Who learns that it was a runaway query finds the watch in force.
func (w *watcher) wait() {
	if w != nil && w.made != nil {
		<-w.made
	}
}

// planDigest is the same for all plans that differ in literals and estimates alone.
func planDigest(in *insight.Recorder, q *planner.Query) string {
	_, rows := q.ExplainRows(nil)
	h := sha256.New()
	for _, row := range rows {
		id, task, access, info := row[0], row[2], row[3], row[4]
		kind := strings.Map(func(r rune) rune { // without the operator's number
			if r >= '0' && r <= '9' {
				return -1
			}
			return r
		}, id)
		h.Write([]byte(strings.Join([]string{kind, task, access, in.Digest(info, 0).Text}, "\t") + "\n"))
	}
	return hex.EncodeToString(h.Sum(nil))
}
