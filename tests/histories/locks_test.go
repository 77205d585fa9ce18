package histories

import (
	"fmt"
	"time"
)

// probeLocks generates a check of the locks on a table that the current transaction has changed.
func (g *generator) probeLocks() {
	t := pick(g, g.tablesOf(g.schedule[g.session].writes&^g.log.set))
	columns := filter(t.columns, func(c *column) bool { return c.family != timestamps && c.family != instants })
	g.send(step{session: g.session, kind: lockProbe, feature: "lock probe", reads: t.set,
		sql: fmt.Sprintf("SELECT %s FROM %s", columnNames(columns), t.name)})
}

// probeLocks checks that the auditor cannot lock a row that the step's open transaction has changed or deleted. The step's query
// has the same text for a row in all time zones.
func (r *replay) probeLocks(s step) {
	if state := r.schedule[s.session]; !state.open || state.optimistic || state.outdated != 0 || !s.reads.overlaps(state.writes) {
		return
	}
	own := r.ask(s.session, s.sql)
	r.agree(r.subject.connections[auditor].exec("BEGIN"), outcome{})
	unlocked := r.ask(auditor, s.sql+" FOR UPDATE SKIP LOCKED")
	r.agree(r.subject.connections[auditor].exec("ROLLBACK"), outcome{})
	if changed := subtract(unlocked, own); len(changed) > 0 {
		r.fail("changed rows are not locked", true, "%q", changed)
	}
}

// contend begins a transaction with a change that may have to wait for a rival, which has changed some rows of one of its tables.
// After that wait the change must have the effect of running alone, although its triggers and cascades may have run once already.
func (g *generator) contend() {
	d := g.change()
	u := g.usageOf(d.sql)
	g.require(d.kind == change)
	t := pick(g, g.tablesOf((d.targets|g.sideEffectsOf(d, u))&^g.log.set))
	rival := &draft{targets: t.set, assigned: t.named("n")}
	g.require(!t.hasTrigger("UPDATE") && !t.isUnique(rival.assigned[0]) && len(t.checks) == 0)
	state := g.schedule[g.session]
	readsOthers := d.sources != "" || u.called != 0
	g.avoid(unlockedRead, readsOthers && !state.locksSearches())
	g.endTransactions()
	g.command("BEGIN", begins)
	s := g.instantiate(d, false)
	s.anyRival = readsOthers
	first := g.between(1, 10)
	s.rival = fmt.Sprintf("UPDATE %s SET n = IFNULL(n, 0) %% 12 + 1 WHERE id BETWEEN %d AND %d", t.name, first, first+g.between(0, 6))
	g.emit(s)
}

// contendForRanges runs a change or a locking read, also in autocommit mode, while a rival has made any change to a table that it
// uses. The rival may thus have inserted rows into the ranges that the statement searches, or moved rows into or out of them.
func (g *generator) contendForRanges() {
	g.require(g.schedule[g.session].locksSearches())
	g.endTransactions()
	var s step
	if g.percent(25) {
		d := g.plainQuery()
		d.locking, d.sql = true, d.sql+g.oneOf(" FOR UPDATE", " FOR SHARE")
		s = g.instantiate(d, g.percent(10))
		g.avoid(partlyLockingRead, s.nested)
	} else {
		s = g.instantiate(g.change(), g.percent(10))
		g.require(s.kind == change)
	}
	rival := g.instantiate(g.changeOf(pick(g, g.tablesOf(s.locks&^g.log.set)), changes), false)
	g.require(rival.kind == change)
	if g.percent(60) {
		g.command("BEGIN", begins)
	}
	s.rival, s.anyRival = rival.sql, true
	g.emit(s)
}

// runContended runs a step on the subject while its rival holds locks. If the step waits for them, the rival commits, and runs
// before the step on the reference. So it does if the step locks its searches and has not waited, because the rival's changes must
// then be irrelevant to it. Otherwise the rival rolls back.
func (r *replay) runContended(s step) outcome {
	const (
		pollInterval = 2 * time.Millisecond
		waiters      = `SELECT 1 FROM information_schema.data_lock_waits
			WHERE current_holding_trx_id = (SELECT id FROM information_schema.tidb_trx WHERE session_id = CONNECTION_ID())`
	)
	rival := r.subject.connections[auditor]
	changed := rival.exec("BEGIN; " + s.rival)
	if !s.anyRival && !r.agree(changed, outcome{}) {
		return outcome{}
	}
	r.ask(auditor, "SELECT COUNT(*) FROM log") // a snapshot waits for the intents that a change by key takes in the background
	commit := func() {
		r.agree(rival.exec("COMMIT"), outcome{})
		r.agree(changed, r.reference.connections[auditor].exec(s.rival))
		clear(r.contents)
	}
	r.rivals++
	done := make(chan outcome)
	go func() { done <- r.subject.connections[s.session].run(s, s.sql) }()
	poll := time.NewTicker(pollInterval)
	defer poll.Stop()
	for {
		select {
		case ours := <-done:
			if r.schedule[s.session].locksSearches() {
				commit()
			} else {
				r.agree(rival.exec("ROLLBACK"), outcome{})
			}
			return ours
		case <-poll.C:
			if len(r.ask(auditor, waiters)) > 0 || r.failure != nil {
				r.waits++
				commit()
				return <-done
			}
		}
	}
}
