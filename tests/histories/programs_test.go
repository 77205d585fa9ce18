package histories

import (
	"fmt"
	"slices"
	"strings"
)

// role says where a routine is called.
type role int

const (
	pureFunction    role = iota // in any expression
	readingFunction             // in assigned values and select lists
	writingFunction             // in assigned values, and alone in a SELECT
	procedure
)

var routineHeaders = map[role]string{
	pureFunction:    "FUNCTION %s(x BIGINT) RETURNS BIGINT DETERMINISTIC",
	readingFunction: "FUNCTION %s(x BIGINT) RETURNS BIGINT READS SQL DATA",
	writingFunction: "FUNCTION %s(x BIGINT) RETURNS BIGINT MODIFIES SQL DATA",
	procedure:       "PROCEDURE %s(x BIGINT)",
}

// routineBodies have the parameter x.
var routineBodies = []feature[func(*generator) (role, string)]{
	{"inlined function", 2, func(*generator) (role, string) { return pureFunction, "RETURN x % 4 + 1" }},
	{"interpreted function", 1, func(*generator) (role, string) {
		return pureFunction, "BEGIN DECLARE y BIGINT DEFAULT x; WHILE y > 5 DO SET y = y - 5; END WHILE; RETURN y; END"
	}},
	{"function that looks up", 3, func(g *generator) (role, string) {
		return readingFunction, fmt.Sprintf("RETURN (SELECT MAX(n) FROM %s WHERE id = x)", g.table().name)
	}},
	{"function that aggregates", 4, func(g *generator) (role, string) {
		return readingFunction, "RETURN (SELECT (COUNT(*) + IFNULL(SUM(n), 0)) % 12 + 1 FROM " + pick(g, g.allTables()).name + ")"
	}},
	{"function that logs", 2, func(*generator) (role, string) {
		return writingFunction, "BEGIN INSERT INTO log VALUES (0, x, 0); RETURN x; END"
	}},
	{"function with a savepoint", 2, func(g *generator) (role, string) {
		rollback := g.maybe(50, "ROLLBACK TO sp; ")
		return writingFunction, "BEGIN SAVEPOINT sp; INSERT INTO log VALUES (0, x, 1); " + rollback + "RETURN x; END"
	}},
	{"function that changes a table", 2, func(g *generator) (role, string) {
		return writingFunction, "BEGIN " + g.nestedChange(g.table(), "x") + "; RETURN x; END"
	}},
	{"procedure with a cursor", 2, func(g *generator) (role, string) {
		t := g.table()
		return procedure, fmt.Sprintf("BEGIN DECLARE y BIGINT; "+
			"DECLARE ids CURSOR FOR SELECT id FROM %s WHERE n <= x%s LIMIT 3 FOR UPDATE; "+
			"DECLARE EXIT HANDLER FOR NOT FOUND BEGIN END; OPEN ids; LOOP FETCH ids INTO y; %s; END LOOP; END",
			t.name, orderByKey(t), g.nestedChange(g.table(), "y"))
	}},
	{"procedure with a handler", 2, func(g *generator) (role, string) {
		return procedure, fmt.Sprintf("BEGIN DECLARE CONTINUE HANDLER FOR SQLEXCEPTION INSERT INTO log VALUES (0, x, 2); %s; %s; END",
			g.nestedChange(g.table(), "x"), g.nestedChange(g.table(), "x"))
	}},
}

// nestedChanges are the statements by which a program changes a table, given an integer expression.
var nestedChanges = []feature[func(g *generator, t *relation, x string) string]{
	{"nested UPDATE", 4, func(_ *generator, t *relation, x string) string {
		return fmt.Sprintf("UPDATE %s SET n = IFNULL(n, 0) %% 12 + 1 WHERE id = %s%s", t.name, x, orderByKey(t))
	}},
	{"nested UPDATE of a range", 2, func(_ *generator, t *relation, x string) string {
		return fmt.Sprintf("UPDATE %s SET n = (IFNULL(n, 0) * 2 + id) %% 12 + 1 WHERE id <= %s%s", t.name, x, orderByKey(t))
	}},
	{"nested UPDATE of a key", 2, func(g *generator, t *relation, x string) string {
		g.avoid(duplicateInCascade, g.cascadesIntoKey(t.set))
		return fmt.Sprintf("UPDATE IGNORE %s SET id = id %% 12 + 1 WHERE id = %s%s", t.name, x, orderByKey(t))
	}},
	{"nested DELETE", 5, func(_ *generator, t *relation, x string) string {
		return fmt.Sprintf("DELETE FROM %s WHERE id = %s%s", t.name, x, orderByKey(t))
	}},
	{"nested INSERT", 5, func(g *generator, t *relation, x string) string {
		columns := filter(t.writable(), func(c *column) bool { return c.foreign || slices.Contains(t.key, c) })
		values := join(columns, func(c *column) string {
			if c.family == integers && c.name != "k" && (c.foreign || g.percent(50)) {
				return "IFNULL(" + x + ", 1)"
			}
			return g.value(c)
		})
		form := g.oneOf("INSERT IGNORE INTO %s", "REPLACE INTO %s", "INSERT INTO %s ON DUPLICATE KEY UPDATE n = IFNULL(n, 0) %% 12 + 1")
		return fmt.Sprintf(form, fmt.Sprintf("%s (%s) VALUES (%s)", t.name, columnNames(columns), values))
	}},
}

func (g *generator) nestedChange(t *relation, x string) string {
	return choose(g, nestedChanges).build(g, t, x)
}

func (g *generator) createRoutine() {
	f := choose(g, routineBodies)
	r := routine{name: g.newName("f")}
	r.role, r.body = f.build(g)
	g.define(f.name, "CREATE "+routineHeaders[r.role]+" %s", r.name, r.body)
	g.routines = append(g.routines, r)
}

func (g *generator) call(r role, argument string) string {
	return pick(g, filter(g.routines, func(candidate routine) bool { return candidate.role == r })).name + "(" + argument + ")"
}

// firing is when a trigger runs.
type firing struct {
	table         *relation
	timing, event string
	row           string // OLD or NEW
}

func (f firing) canAssign() bool { return f.timing == "BEFORE" && f.event != "DELETE" }

var triggerBodies = []feature[func(*generator, firing) trigger]{
	{"trigger that logs", 4, func(g *generator, f firing) trigger {
		c := pick(g, filter(f.table.ofFamily(integers), func(c *column) bool { return c.expression == "" || f.timing == "AFTER" }))
		g.avoid(virtualColumnInTrigger, c.isVirtual())
		return trigger{commutes: true, body: fmt.Sprintf("INSERT INTO log VALUES (%d, %s.id, %[2]s.%s)", g.serial, f.row, c.name)}
	}},
	{"trigger that counts", 2, func(g *generator, f firing) trigger {
		return trigger{body: fmt.Sprintf("INSERT INTO log SELECT %d, %s.id, COUNT(*) FROM %s", g.serial, f.row, g.table().name)}
	}},
	{"trigger that signals", 1, func(g *generator, f firing) trigger {
		return trigger{commutes: true, body: fmt.Sprintf("IF %s.n = %s THEN SIGNAL SQLSTATE '45000'; END IF", f.row, g.hole(intType))}
	}},
	{"trigger that assigns", 4, func(g *generator, f firing) trigger {
		g.require(f.canAssign())
		c := pick(g, f.table.attributes())
		g.avoid(automaticColumnInTrigger, g.judged && c.automatic)
		value := g.assignedValue(source{f.table, "NEW"}.writableOnly(), c)
		if g.judged && c.notNull && strings.Contains(value, "NEW.") {
			g.avoided[nullFromTrigger.name]++
			value = "IFNULL(" + value + ", " + c.values[0] + ")"
		}
		return trigger{body: fmt.Sprintf("SET NEW.%s = %s", c.name, value)}
	}},
	{"trigger that restores", 6, func(g *generator, f firing) trigger {
		g.require(f.canAssign() && f.event == "UPDATE")
		c := pick(g, filter(f.table.attributes(), func(c *column) bool { return !c.opaque }))
		g.avoid(automaticColumnInTrigger, g.judged && c.automatic)
		return trigger{commutes: true, body: fmt.Sprintf("SET NEW.%s = OLD.%[1]s", c.name)}
	}},
	{"trigger that changes a parent", 10, func(g *generator, f firing) trigger {
		fk := pick(g, f.table.foreignKeys)
		id := fk.columns[slices.IndexFunc(fk.parent.key, func(c *column) bool { return c.name == "id" })]
		return g.triggerThatChanges(f, fk.parent, id.name)
	}},
	{"trigger that changes a child", 6, func(g *generator, f firing) trigger {
		return g.triggerThatChanges(f, pick(g, filter(g.tables, func(t *relation) bool { return t.references(f.table.set) })), "id")
	}},
	{"trigger that changes a table", 4, func(g *generator, f firing) trigger {
		return g.triggerThatChanges(f, g.table(), g.oneOf("id", "n"))
	}},
}

func (g *generator) triggerThatChanges(f firing, other *relation, column string) trigger {
	g.require(!g.writtenByTriggers(other.set).overlaps(f.table.set)) // every such statement would fail
	body := g.nestedChange(other, f.row+"."+column)
	g.avoid(cascadeUnderUpdate, g.judged && f.canAssign() && f.event == "UPDATE" && g.sideEffects(other.set).overlaps(f.table.set))
	if g.percent(40) {
		body = fmt.Sprintf("IF %s.id %% 2 = %d THEN %s; END IF", f.row, g.between(0, 1), body)
	}
	return trigger{body: body}
}

// writtenByTriggers returns the given tables and those that their triggers write, directly or through other triggers.
func (g *generator) writtenByTriggers(tables tableSet) tableSet {
	all := tables
	for _, t := range g.tablesOf(tables) {
		for _, tr := range t.triggers {
			_, written := g.effectsOf(tr.body)
			all |= written
		}
	}
	if all == tables {
		return all
	}
	return g.writtenByTriggers(all)
}

func (g *generator) createTrigger() {
	f := firing{table: g.table(), timing: g.oneOf("BEFORE", "AFTER"), event: g.oneOf("INSERT", "UPDATE", "UPDATE", "DELETE")}
	f.row = pick(g, strings.Fields(map[string]string{"INSERT": "NEW", "UPDATE": "OLD NEW", "DELETE": "OLD"}[f.event]))
	name := g.newName("w")
	var body feature[func(*generator, firing) trigger]
	var tr trigger
	g.retry(func() {
		body = choose(g, triggerBodies)
		tr = body.build(g, f)
	})
	tr.name, tr.timing, tr.event = name, f.timing, f.event
	g.define(body.name, "CREATE TRIGGER %s %s %s ON %s FOR EACH ROW %s", name, f.timing, f.event, f.table.name, tr.body)
	f.table.triggers = append(f.table.triggers, tr)
}
