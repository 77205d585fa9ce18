package session

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/priority"
	"github.com/scree-db/scree/sql-gateway/connections"
	"github.com/scree-db/scree/sql-gateway/exec/admission"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// admit waits for a slot, which the session keeps until the end of the client's statement. A statement that only concerns the
// gateway does not wait, so that clients can connect, and operators can inspect and end an overload.
func (s *Session) admit(ctx context.Context, st *statement) error {
	switch st.node.(type) {
	case *ast.CommitStmt:
		if s.txn.TablesInUse() == 0 {
			return nil
		}
		err := s.acquireSlot(ctx)
		if err != nil { // as after any failed COMMIT
			s.txn.Rollback()
		}
		return err
	case *dialect.SetStmt:
		if !astutil.Contains(st.node, func(*ast.SubqueryExpr) bool { return true }) {
			return nil
		}
	default:
		if st.effect != effect.ReadsRows && st.effect != effect.WritesRows {
			return nil
		}
	}
	if s.admitted.TryAcquireSlot() || !s.needsCluster(st.syntax()) {
		return nil
	}
	return s.acquireSlot(ctx)
}

// acquireSlot returns when the session has a slot.
func (s *Session) acquireSlot(ctx context.Context) error {
	if s.admitted.TryAcquireSlot() {
		return nil
	}
	class := admission.HoldsLocks
	if !s.mayBlockOthers() {
		class = admission.ClassOf(s.priority())
	}
	s.process.SetWaitingForSlot(true)
	defer s.process.SetWaitingForSlot(false)
	return s.admitted.AcquireSlot(ctx, class, s.user())
}

// mayBlockOthers reports whether the session holds locks of any kind. Row locks come with a metadata lock.
func (s *Session) mayBlockOthers() bool { return s.txn.TablesInUse() > 0 || s.hasLocks() }

// lockAge returns the session's place among those that hold locks. Any goroutine may call it.
func (s *Session) lockAge(holdsLocks bool) admission.Age {
	if !holdsLocks {
		return admission.NoLocks
	}
	return admission.Age(max(s.txn.StartTS(), 1))
}

// priority returns that of the running statement's resource group.
func (s *Session) priority() priority.Priority {
	if now := s.gw.Catalog.Current(); now.HasResourceGroups() {
		if group := now.ResourceGroup(cmp.Or(s.groups.hinted, s.resourceGroup())); group != nil {
			return priority.Priority(group.Priority)
		}
	}
	return priority.Medium
}

// longText is the length from which a statement waits for its slot before it is parsed. Its syntax tree may be fifty times as
// large.
const longText = 2 << 10

// admitText precedes the parsing of a client's text. Its error is for the client.
func (s *Session) admitText(ctx context.Context, text string, prepares bool) error {
	if err := s.checkLists(text); err != nil {
		return s.refuse(ctx, err)
	}
	if len(text) < longText || s.admitted.TryAcquireSlot() {
		return nil
	}
	return s.waitListed(ctx, unparsed, s.unparsedTimeLimit(text, prepares), s.acquireSlot)
}

// ReserveCommand implements wire.Session.
func (s *Session) ReserveCommand(ctx context.Context, c wire.LargeCommand) error {
	head := string(c.Text[:min(len(c.Text), longText)])
	if p, ok := c.Executes.(*prepared); ok {
		head = p.text[:min(len(p.text), longText)]
	}
	inserts := s.startsWith(head, "insert", "replace")
	if inserts || s.startsWith(head, "update") {
		if err := s.checkFits(writtenCopies*c.Bytes, "send fewer or shorter values"); err != nil {
			return s.refuse(ctx, err)
		}
	}
	if !inserts { // the rows of these get no syntax tree
		c.Bytes += listItemBytes * c.Commas
	}
	return s.waitListed(ctx, unparsed, s.unparsedTimeLimit(head, c.Prepares), func(ctx context.Context) error {
		return s.admitted.ReservePacket(ctx, admission.PacketRequest{
			Bytes: c.Bytes, Inserts: inserts, Age: s.lockAge(s.mayBlockOthers()),
			Timeout: s.vars.At(sysvar.ScreeMemoryWaitTimeout).Seconds(), Notify: s.process.SetWaitingForMemory,
		})
	})
}

// listItemBytes is the size of a packet that needs as much memory as the syntax tree and the plan of one item of a list.
const listItemBytes = 32

// startsWith reports whether the first word of a text is one of words.
func (s *Session) startsWith(text string, words ...string) bool {
	scanner := syntax.New(text, s.parser.mode)
	first := scanner.Next().Text
	return slices.ContainsFunc(words, func(word string) bool { return strings.EqualFold(first, word) })
}

// unparsedTimeLimit returns what is left of max_execution_time for a text that is going to run, or 0 unless that certainly applies.
func (s *Session) unparsedTimeLimit(text string, prepares bool) time.Duration {
	limit := s.timeLimit()
	if limit == 0 || prepares || !s.startsWith(text, "select") || strings.Contains(text[:min(len(text), longText)], "/*+") {
		return 0
	}
	return limit
}

// timeLimit returns what is left of max_execution_time after the waits before the parsing, or 0 if there is no limit.
func (s *Session) timeLimit() time.Duration {
	if ms := s.vars.At(sysvar.MaxExecutionTime).Int; ms > 0 {
		return max(time.Duration(ms)*time.Millisecond-s.queuedFor, 1)
	}
	return 0
}

// EndCommand implements wire.Session.
func (s *Session) EndCommand(abandoned bool) {
	outcome := admission.Completed
	if abandoned {
		outcome = admission.Abandoned
	} else if s.txn.TablesInUse() > 0 {
		outcome = admission.InTransaction
	}
	s.admitted.EndCommand(outcome, s.user())
	s.queuedFor = 0
}

// AdmitLogin waits while the user's clients time out in the queue for slots, unless it is an administrator. Its error is for the
// client.
func (s *Session) AdmitLogin(ctx context.Context) error {
	if !s.gw.Slots.DelaysLogin(s.user()) || s.administers() {
		return nil
	}
	defer func() { s.queuedFor = 0 }() // the wait is no part of the first statement
	return s.waitListed(ctx, loggingIn, 0, func(ctx context.Context) error {
		s.process.SetWaitingForSlot(true)
		defer s.process.SetWaitingForSlot(false)
		return s.gw.Slots.AwaitLogin(ctx)
	})
}

// placeholder stands for a statement in the activity history.
type placeholder struct {
	key  history.ShapeKey
	text string
}

var (
	// unparsed stands for all statements that wait before they are parsed. Their text may contain passwords.
	unparsed  = placeholder{history.ShapeKey{Digest: strings.Repeat("0", 64)}, "(not parsed yet)"}
	loggingIn = placeholder{history.ShapeKey{Digest: strings.Repeat("0", 63) + "1"}, "(login)"}
)

// waitListed lists the session as running during wait, so that it can be seen and killed. Its error is for the client.
func (s *Session) waitListed(ctx context.Context, as placeholder, limit time.Duration, wait func(context.Context) error) error {
	listed := connections.Statement{Since: time.Now(), Memory: new(atomic.Pointer[executor.Memory])}
	if !s.quiet {
		listed.Shape = s.gw.History.Local.Shapes.Of(as.key, func() history.Shape { return history.Shape{Text: as.text} })
	}
	ctx = s.process.Start(ctx, listed, limit)
	defer s.process.End()
	if err := wait(ctx); err != nil {
		return s.refuse(ctx, err)
	}
	s.queuedFor += time.Since(listed.Since)
	return nil
}

// setBlocked brackets a wait that has no span of package waits: for a lock inside a store, or for the clock.
func (e *execution) setBlocked(blocked bool) {
	e.admission.setPaused(blocked)
	e.s.admitted.SetBlocked(blocked)
}
