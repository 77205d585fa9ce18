package session

import (
	"sync/atomic"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/exec/admission"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// admissionState belongs to a statement that may have to wait for memory. The statements of its triggers and functions share it, so
// they never wait for their caller. Its methods accept nil, which stands for a statement that does not queue.
type admissionState struct {
	ticket admission.Ticket
	// irreversible is set once the statement has had an effect that undo does not revert, such as rows sent to the client.
	irreversible atomic.Bool
	// mayLock is set if the transaction had locks before the statement, or the statement has asked for some.
	mayLock atomic.Bool
	// hadLocks is the first of these cases.
	hadLocks bool
	s        *Session
}

// LockAge implements admission.Owner.
func (a *admissionState) LockAge() admission.Age {
	return a.s.lockAge(a.mayLock.Load() || a.s.gw.HasLocks(a.s.id))
}

func (a *admissionState) noteLocking() {
	if a != nil {
		a.mayLock.Store(true)
	}
}

// beginAdmission reports whether st is the outermost query or DML statement. If so, it sets s.admission until endAdmission.
func (s *Session) beginAdmission(st *statement, m *measurement) bool {
	switch st.node.(type) {
	case *ast.SelectStmt, *ast.SetOprStmt, *ast.ExplainStmt, *ast.InsertStmt, *ast.UpdateStmt, *ast.DeleteStmt:
		if s.admission == nil && st.imports == nil {
			m.admission.ticket.Init(s.gw.Admission, s.vars.At(sysvar.ScreeMemoryWaitTimeout).Seconds())
			s.admission = &m.admission
			s.admission.s, s.admission.ticket.Owner = s, s.admission
			s.admission.hadLocks = s.txn.TablesInUse() > 0 || s.instanceLock.Held()
			s.admission.mayLock.Store(s.admission.hadLocks)
			return true
		}
	}
	return false
}

func (s *Session) endAdmission() {
	s.admission.ticket.Close()
	s.admission = nil
}

// setPaused brackets a wait for a lock, the client or the clock; see admission.Ticket.Pause.
func (a *admissionState) setPaused(paused bool) {
	switch {
	case a == nil:
	case paused:
		a.ticket.Pause()
	default:
		a.ticket.Resume()
	}
}

func (a *admissionState) markIrreversible() {
	if a != nil {
		a.irreversible.Store(true)
	}
}

// retryWithMemory reports whether the statement should run again after this attempt ended with err, because others held the memory
// that it needed. If so, it first waits for admission. Otherwise it returns the statement's error.
func (e *execution) retryWithMemory(err error) (bool, error) {
	if err == nil || !executor.IsMemoryContention(err) || e.admission.irreversible.Load() {
		return false, err
	}
	refusal := admission.Refusal{Peak: e.env.Memory.Demand(), StoreBusy: executor.IsStoreBusy(err), HoldsLocks: e.s.txn.Underway()}
	if values := e.s.gw.Memory.Values(); executor.IsValueRefusal(err) {
		const busyShare = 8
		refusal.ValuesBusy = refusal.StoreBusy || values.Used() > values.Ceiling()/busyShare
	}
	again, waitErr := e.admission.ticket.Retry(e.ctx, refusal, e.s.process.SetWaitingForMemory)
	if waitErr != nil {
		return false, waitErr
	}
	return again, err
}

// statementValues is the charge.Account for the large values of an attempt. A statement that cannot run again gets more
// than others, and so does one whose waiters may hold the memory.
type statementValues struct{ e *execution }

// Grow implements charge.Account.
func (v statementValues) Grow(n int64) error {
	if a := v.e.admission; a != nil && (a.hadLocks || a.irreversible.Load()) {
		return v.e.memory.Values().GrowPatiently(v.e.ctx, n)
	}
	return v.e.memory.Values().Grow(n)
}

// Shrink implements charge.Account.
func (v statementValues) Shrink(n int64) { v.e.memory.Values().Shrink(n) }
