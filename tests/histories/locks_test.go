package histories

import (
	"fmt"
	"slices"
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
	g.avoid(unlockedRead, d.sources != "" || u.called != 0)
	g.avoid(waitForParent, !d.inserts && !d.deletes && t.set.overlaps(d.targets) && mentions(d.sql, "n") &&
		slices.ContainsFunc(g.tablesOf(d.targets|g.sideEffectsOf(d, u)), func(child *relation) bool { return child.references(t.set) }))
	g.avoid(waitUnderSerializable, g.schedule[g.session].isolation == serializable)
	g.endTransactions()
	g.command("BEGIN", begins)
	s := g.instantiate(d, false)
	first := g.between(1, 10)
	s.rival = fmt.Sprintf("UPDATE %s SET n = IFNULL(n, 0) %% 12 + 1 WHERE id BETWEEN %d AND %d", t.name, first, first+g.between(0, 6))
	g.emit(s)
}

// runContended runs a step on the subject while its rival holds locks. If the step waits for them, the rival commits, and also runs
// on the reference. Otherwise the rival rolls back.
func (r *replay) runContended(s step) outcome {
	const (
		pollInterval = 2 * time.Millisecond
		waiters      = `SELECT 1 FROM information_schema.data_lock_waits
			WHERE current_holding_trx_id = (SELECT id FROM information_schema.tidb_trx WHERE session_id = CONNECTION_ID())`
	)
	rival := r.subject.connections[auditor]
	if !r.agree(rival.exec("BEGIN; "+s.rival), outcome{}) {
		return outcome{}
	}
	done := make(chan outcome)
	go func() { done <- r.subject.connections[s.session].run(s, s.sql) }()
	poll := time.NewTicker(pollInterval)
	defer poll.Stop()
	for {
		select {
		case ours := <-done:
			r.agree(rival.exec("ROLLBACK"), outcome{})
			return ours
		case <-poll.C:
			if len(r.ask(auditor, waiters)) > 0 || r.failure != nil {
				r.agree(rival.exec("COMMIT"), r.reference.connections[auditor].exec(s.rival))
				clear(r.contents)
				return <-done
			}
		}
	}
}
