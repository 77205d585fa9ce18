package histories

import (
	"fmt"
	"strings"
)

// auditInterval is the number of generated statements between two audits.
const auditInterval = 100

// generate creates a schema, and then runs a number of statements.
func (g *generator) generate(statements int) {
	g.attempt(g.createSchema)
	for g.session = range sessions {
		g.attempt(g.setTimeZone)
	}
	g.session = 0
	statements += g.statements
	for audited := 0; g.statements < statements && !g.stopped; {
		g.attempt(func() { choose(g, actions).build(g) })
		if g.statements >= audited+auditInterval {
			audited = g.statements
			g.attempt(g.audit)
		}
	}
	g.attempt(g.endTransactions)
	g.attempt(g.audit)
}

func (g *generator) createSchema() {
	g.createLog()
	for want := g.between(2, 4); len(g.tables) < want && !g.stopped; {
		g.attempt(g.createTable)
	}
	for range g.between(1, 5) {
		g.attempt(g.createRoutine)
	}
	for _, t := range g.tables {
		g.attempt(func() { g.send(step{session: auditor, kind: maintenance, feature: splitTable, sql: g.split(t)}) })
		g.attempt(func() { g.populate(t) })
	}
	for range g.between(0, 6) {
		g.attempt(g.createTrigger)
	}
	for range g.between(1, 4) {
		g.attempt(g.createView)
	}
}

var actions = []feature[func(*generator)]{
	{"change", 450, func(g *generator) { g.submitNew(g.change()) }},
	{"query", 250, func(g *generator) { g.submitNew(g.query()) }},
	{"populate", 40, func(g *generator) { g.populate(g.table()) }},
	{"execute again", 80, func(g *generator) { g.submit(pick(g, g.prepared), true) }},
	{"repeat as text", 20, func(g *generator) { g.submit(pick(g, g.prepared), false) }},
	{"switch session", 70, func(g *generator) { g.session = g.random.IntN(sessions) }},
	{"begin", 30, func(g *generator) { choose(g, beginnings).build(g) }},
	{"old snapshot", 8, (*generator).leaveSnapshot},
	{"change after an old snapshot", 25, (*generator).changeAfterSnapshot},
	{"end", 50, (*generator).endTransaction},
	{"end another transaction", 25, func(g *generator) { g.inSession(g.random.IntN(sessions), g.endTransaction) }},
	{"savepoint", 50, (*generator).savepoint},
	{"isolation level", 12, (*generator).setIsolation},
	{"time zone", 8, (*generator).setTimeZone},
	{"SQL mode", 5, func(g *generator) { g.command("SET sql_mode = "+g.oneOf("''", "DEFAULT", "DEFAULT"), unchanged) }},
	{"clock", 8, (*generator).setClock},
	{"contention", 25, (*generator).contend},
	{"contention for ranges", 60, (*generator).contendForRanges},
	{"lock probe", 20, (*generator).probeLocks},
	{"without foreign key checks", 1, (*generator).changeUnchecked},
	{"LOCK TABLES", 2, (*generator).changeLockedTable},
	{"empty the log", 12, func(g *generator) {
		g.submit(&draft{feature: "empty the log", sql: "DELETE FROM log", targets: g.log.set}, false)
	}},
	{"maintenance", 8, (*generator).maintain},
	{"DDL", 16, (*generator).changeSchema},
}

// submitNew runs a new statement, and sometimes prepares it. The few prepared statements are executed again later.
func (g *generator) submitNew(d *draft) {
	const kept = 6
	prepared := g.percent(10)
	g.submit(d, prepared)
	if prepared {
		g.prepared = append(g.prepared[max(0, len(g.prepared)-kept+1):], d)
		g.submit(d, true) // from the plan cache
	}
}

func (g *generator) inSession(session int, action func()) {
	defer func(previous int) { g.session = previous }(g.session)
	g.session = session
	action()
}

func (g *generator) command(text string, t transition) {
	g.emit(step{kind: command, feature: "command", sql: text, transition: t})
}

var beginnings = []feature[func(*generator)]{
	{"BEGIN", 6, func(g *generator) { g.command("BEGIN", begins) }},
	{"CONSISTENT SNAPSHOT", 3, func(g *generator) { g.command("START TRANSACTION WITH CONSISTENT SNAPSHOT", beginsWithSnapshot) }},
	{"OPTIMISTIC", 1, func(g *generator) { g.command("BEGIN /*T! OPTIMISTIC */", beginsOptimistic) }},
}

// leaveSnapshot takes a snapshot, and goes on in another session.
func (g *generator) leaveSnapshot() {
	g.command("BEGIN", begins)
	g.submit(contentsOf(g.table()), false)
	g.session = (g.session + 1) % sessions
}

// changeAfterSnapshot changes a table that another session has changed since the snapshot. Whatever the change reads, including
// duplicates, parents and the rows of materialized views, must be the newest version. A query comes first, whose plan was cached
// outside the transaction.
func (g *generator) changeAfterSnapshot() {
	t, cached := g.table(), g.query()
	g.endTransactions()
	g.submitNew(cached)
	g.command("BEGIN", begins)
	g.submit(contentsOf(t), false)
	g.inSession((g.session+1)%sessions, func() {
		g.attempt(func() { g.submit(g.change(), false) })
		for _, name := range []string{"", "DELETE in"} {
			g.attempt(func() { g.submit(g.changeOf(t, changesNamed(name)), false) })
		}
	})
	g.attempt(func() { g.submit(cached, g.percent(50)) })
	for _, name := range []string{g.oneOf("by key", ""), "by key", ""} { // a change by key tries to do without a new timestamp
		g.attempt(func() { g.submitNew(g.changeOf(t, changesNamed(name))) })
	}
}

func (g *generator) endTransaction() {
	if g.schedule[g.session].open {
		g.command(g.oneOf("COMMIT", "COMMIT", "COMMIT", "ROLLBACK"), ends)
	}
}

func (g *generator) endTransactions() {
	for session := range sessions {
		g.inSession(session, g.endTransaction)
	}
}

func (g *generator) savepoint() {
	state := g.schedule[g.session]
	g.require(state.open)
	verb := g.oneOf("SAVEPOINT", "SAVEPOINT", "SAVEPOINT", "ROLLBACK TO", "ROLLBACK TO", "RELEASE SAVEPOINT")
	s := step{kind: command, feature: "savepoint", sql: verb + " " + g.oneOf("sp", "sp", "sp", "other")}
	if verb == "ROLLBACK TO" {
		s.writes = state.writes
	}
	g.emit(s)
}

var isolationLevels = []feature[string]{
	{readCommitted, 1, readCommitted}, {repeatableRead, 2, repeatableRead}, {serializable, 1, serializable},
}

func (g *generator) setIsolation() {
	level := choose(g, isolationLevels).build
	g.endTransaction()
	g.emit(step{kind: command, feature: "isolation level", sql: "SET SESSION TRANSACTION ISOLATION LEVEL " + level, isolation: level})
}

func (g *generator) setTimeZone() {
	g.zones[g.session] = pick(g, timeZones)
	g.command("SET time_zone = "+g.zones[g.session], unchanged)
}

func (g *generator) inBerlin() bool { return strings.Contains(g.zones[g.session], "Berlin") }

// setClock sets CURRENT_TIMESTAMP to just before or after a change of Berlin's clocks, but not to the second of two equal times.
func (g *generator) setClock() {
	g.command("SET timestamp = "+g.oneOf("1774745999", "1774746000", "1792888200", "1792893600"), unchanged)
}

func (g *generator) changeUnchecked() {
	g.unchecked = true
	g.command("SET foreign_key_checks = 0", unchanged)
	for range 3 {
		g.attempt(func() { g.submit(g.change(), false) })
	}
	g.command("SET foreign_key_checks = 1", unchanged)
}

func (g *generator) changeLockedTable() {
	d := g.change()
	u := g.usageOf(d.sql)
	g.require(d.sources == "" && !u.usesView && u.called == 0)
	g.endTransactions()
	g.command("LOCK TABLES "+d.targets.names()[0]+" WRITE", locksTables)
	g.attempt(func() { g.submit(d, false) })
	writes := d.targets | g.sideEffectsOf(d, u)
	g.emit(step{kind: command, feature: "LOCK TABLES", sql: "UNLOCK TABLES", transition: ends, writes: writes})
}

// maintenanceStatements change how the subject stores or reads rows, but not the rows.
var maintenanceStatements = []feature[func(*generator) string]{
	{"REFRESH", 4, func(g *generator) string {
		return "REFRESH MATERIALIZED VIEW " + pick(g, filter(g.views, func(v *relation) bool { return v.materialized })).name
	}},
	{splitTable, 1, func(g *generator) string { return g.split(g.table()) }},
	{"ANALYZE", 2, func(g *generator) string { return "ANALYZE TABLE " + g.table().name }},
}

const splitTable = "SPLIT TABLE"

// split divides a table at a value of id, or of its hidden row ID.
func (g *generator) split(t *relation) string {
	g.require(t.partitioning == nil && (!t.clustered || t.key[0].name == "id"))
	return fmt.Sprintf("SPLIT TABLE %s BY (%d)", t.name, g.between(2, 11))
}

func (g *generator) maintain() {
	f := choose(g, maintenanceStatements)
	g.send(step{session: auditor, kind: maintenance, feature: f.name, sql: f.build(g)})
}

// audit checks the committed state.
func (g *generator) audit() {
	g.send(step{session: auditor, kind: checkTable, feature: "CHECK TABLE",
		sql: "CHECK TABLE " + join(g.tables, func(t *relation) string { return t.name })})
	for _, r := range append(g.allTables(), g.views...) {
		g.compareContents(r)
		for _, fk := range r.foreignKeys {
			if !g.unchecked {
				g.send(step{session: auditor, kind: assertion, feature: "orphans", sql: orphans(r, fk)})
			}
		}
	}
}

func (g *generator) compareContents(r *relation) {
	g.send(step{session: auditor, kind: query, feature: tableContents, sql: "SELECT * FROM " + r.name, folded: r.folded})
}

func orphans(child *relation, fk foreignKey) string {
	var present []string
	for _, c := range fk.columns {
		present = append(present, "x."+c.name+" IS NOT NULL")
	}
	return fmt.Sprintf("SELECT * FROM %s x WHERE %s AND NOT EXISTS (SELECT 1 FROM %s y WHERE %s)",
		child.name, strings.Join(present, " AND "), fk.parent.name, fk.condition("x", "y"))
}
