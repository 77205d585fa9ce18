package mysqlimport

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// definition is the statement that creates an object.
type definition struct {
	text string
	// settings are the SET statements for the session variables that a program remembers.
	settings []string
	// collation is the one that the database had when a routine or trigger was created. Its variables have it.
	collation string
	// unavailable is the reason why a program has no text.
	unavailable string
}

// definitionColumns maps a kind of object to the column of SHOW CREATE that holds its definition.
var definitionColumns = map[string]string{
	"table": "Create Table", "view": "Create View", "function": "Create Function", "procedure": "Create Procedure",
	"trigger": "SQL Original Statement", "event": "Create Event",
}

// readDefinitions returns the definitions of all tables and programs.
func readDefinitions(from *session, inv *inventory) map[object]definition {
	out := map[object]definition{}
	for _, t := range inv.tables {
		out[t.object] = definition{text: definitionText(t.showCreate(from), "table", from.version)}
	}
	for _, p := range inv.programs {
		if definitionColumns[p.kind] == "" {
			out[p.object] = definition{unavailable: "not supported"}
			continue
		}
		var row map[string]string
		refusal := from.try(func() { row = p.showCreate(from) })
		d := definition{text: definitionText(row, p.kind, from.version), collation: row["Database Collation"]}
		if refusal != nil {
			d.unavailable = refusal.Error()
		} else if d.text == "" {
			d.unavailable = "the source's user needs SHOW_ROUTINE (MariaDB: SELECT on mysql.proc) to read its definition"
		}
		for _, name := range []string{"sql_mode", "time_zone", "collation_connection"} {
			if row[name] != "" || name == "sql_mode" {
				d.settings = append(d.settings, "SET "+name+" = "+quoteText(row[name]))
			}
		}
		out[p.object] = d
	}
	return out
}

// showCreate returns the result of SHOW CREATE.
func (o object) showCreate(s *session) (row map[string]string) {
	s.step(o.String(), func() { row = s.record("SHOW CREATE " + strings.ToUpper(o.kind) + " " + o.quoted()) })
	return row
}

// definitionText returns the statement in a result of SHOW CREATE. What is a comment to a source of that version stays one.
func definitionText(row map[string]string, kind, version string) string {
	text := row[definitionColumns[kind]]
	if strings.Contains(version, "-Scree") {
		return syntax.Reveal(text, syntax.ModeOf(row["sql_mode"]))
	}
	return syntax.CloseTiDBComments(text, syntax.ModeOf(row["sql_mode"]))
}

// changedObjects returns the objects that were created, dropped or altered between two calls of readDefinitions.
func changedObjects(before, after map[object]definition) (changed []string) {
	all := maps.Clone(before)
	maps.Copy(all, after)
	for o := range all {
		a, existed := before[o]
		b, exists := after[o]
		if existed != exists || a.text != b.text && (o.kind != "table" || withoutCounter(a.text) != withoutCounter(b.text)) {
			changed = append(changed, o.String())
		}
	}
	slices.Sort(changed)
	return changed
}

// withoutCounter removes the option AUTO_INCREMENT or AUTO_RANDOM_BASE, which inserts change, from a table's definition.
func withoutCounter(text string) string {
	if before, rest, found := strings.Cut(text, ") ENGINE=InnoDB /*T![auto_rand_base] "); found {
		_, after, _ := strings.Cut(rest, "*/")
		return before + ") ENGINE=InnoDB" + after
	}
	tokens := syntax.Parts(text, 0)
	if i := tokens.Find("auto_increment ="); i > 0 && i+2 < len(tokens) {
		return text[:tokens[i-1].To()] + text[tokens[i+2].To():]
	}
	return text
}

// withCollations adds COLLATE where a table's definition names only a character set, because the cluster's default collation for
// it may differ from the source's.
func withCollations(text string, defaults map[string]string) string {
	tokens := syntax.Parts(text, 0)
	for i := len(tokens) - 1; i >= 2; i-- {
		before := tokens[i-2].Word + " " + tokens[i-1].Word
		names := before == "charset =" && tokens[i].Depth == 0 || before == "character set" && tokens[i].Depth == 1
		if collation := defaults[tokens[i].Word]; names && collation != "" && (i+1 == len(tokens) || tokens[i+1].Word != "collate") {
			text = text[:tokens[i].To()] + " COLLATE " + sqlquote.Identifier(collation) + text[tokens[i].To():]
		}
	}
	return text
}

// withOpenVectors removes the dimensions that MySQL shows for a VECTOR that was declared without any. MySQL accepts shorter vectors
// in every column, and the cluster only in one without dimensions.
func withOpenVectors(text string) string {
	tokens := syntax.Parts(text, 0)
	for i := len(tokens) - 4; i >= 0; i-- {
		if tokens[i].Depth == 1 && tokens.Match(i, "vector (") && tokens[i+2].Text == "2048" {
			text = text[:tokens[i].To()] + text[tokens[i+3].To():]
		}
	}
	return text
}

// createTables creates the missing databases and all tables. It fails with the errors of all rejected tables together.
func (c *copier) createTables() {
	for _, db := range c.databases {
		c.step("database "+db, func() {
			text := c.from.record("SHOW CREATE DATABASE " + sqlquote.Identifier(db))["Create Database"]
			if !c.to.refuses(text, codeDatabaseExists) && c.err == nil {
				c.createdDatabases = append(c.createdDatabases, db)
			}
		})
	}
	defaults := map[string]string{}
	for _, row := range c.from.rows("SELECT character_set_name, default_collate_name FROM information_schema.character_sets" +
		" WHERE character_set_name <> 'binary'") {
		defaults[row[0]] = row[1]
	}
	var rejected []error
	for _, t := range c.objects.tables {
		text := withCollations(c.definitions[t.object].text, defaults)
		if !strings.Contains(c.from.version, "-Scree") && !strings.Contains(c.from.version, "MariaDB") {
			text = withOpenVectors(text)
		}
		c.step(t.String(), func() {
			if refusal := c.try(func() { c.to.exec("USE "+sqlquote.Identifier(t.db), text) }); refusal != nil {
				rejected = append(rejected, fmt.Errorf("%s: %w", t, refusal))
			} else if c.err == nil {
				c.createdTables = append(c.createdTables, t.quoted())
			}
		})
	}
	c.err = errors.Join(append(rejected, c.err)...)
}

// dropCreated drops the tables and the channel of a failed copy, and those of its databases that are then empty.
func (c *copier) dropCreated(to *session) {
	to.exec("SET foreign_key_checks = 0")
	for _, table := range c.createdTables {
		to.exec("DROP TABLE IF EXISTS " + table)
	}
	for _, db := range c.createdDatabases {
		if to.value(fmt.Sprintf("SELECT 1 FROM information_schema.tables WHERE table_schema = %[1]s "+
			"UNION SELECT 1 FROM information_schema.routines WHERE routine_schema = %[1]s "+
			"UNION SELECT 1 FROM information_schema.events WHERE event_schema = %[1]s", quoteText(db))) == "" {
			to.exec("DROP DATABASE IF EXISTS " + sqlquote.Identifier(db))
		}
	}
	if c.result.Channel != "" {
		to.exec(removeChannel(c.result.Channel)...)
	}
}

// copyCollations sets the default collation of each database, also of those that existed. New tables inherit it.
func (c *copier) copyCollations() {
	for _, db := range c.databases {
		want := collationOf(c.from, db)
		c.attempt("default collation of database "+db, func() { c.setCollation(db, want) })
	}
}

func collationOf(s *session, db string) string {
	return s.value("SELECT default_collation_name FROM information_schema.schemata WHERE schema_name = " + quoteText(db))
}

// setCollation gives a database of the cluster a default collation, unless name is empty.
func (c *copier) setCollation(db, name string) {
	if name != "" && collationOf(c.to, db) != name {
		c.to.exec("ALTER DATABASE " + sqlquote.Identifier(db) + " COLLATE " + sqlquote.Identifier(name))
	}
}

// createPrograms creates the views, routines, triggers and events. Views depend on functions and on each other, so it retries the
// rejected ones until a round makes no progress. Triggers fire in the order of their creation.
func (c *copier) createPrograms() {
	to := c.to.open()
	defer to.close()
	create := func(p program) {
		d := c.definitions[p.object]
		if d.unavailable != "" {
			c.addProblem("%s: %s", p, d.unavailable)
			return
		}
		if p.kind == "event" && c.accounts != nil {
			if text := disableEverywhere(d.text); text != d.text {
				d.text = text
				c.addNote("The %s is DISABLE ON REPLICA at the source, and DISABLE here, so that no switch enables it.", p)
			}
		}
		if p.kind == "event" && c.Follow { // the changes that events make are replicated from the source
			d.text = disableOnReplica(d.text)
		}
		c.setCollation(p.db, d.collation)
		to.exec(slices.Concat([]string{"USE " + sqlquote.Identifier(p.db)}, d.settings, []string{d.text})...)
	}
	todo := slices.Clone(c.objects.programs)
	for before := len(todo) + 1; len(todo) < before; {
		before = len(todo)
		todo = slices.DeleteFunc(todo, func(p program) bool {
			if p.kind == "view" {
				return c.try(func() { create(p) }) == nil
			}
			c.attempt(p.String(), func() { create(p) })
			return true
		})
	}
	for _, p := range todo {
		c.attempt(p.String(), func() { create(p) })
	}
}

// disableEverywhere turns DISABLE ON REPLICA into DISABLE in the output of SHOW CREATE EVENT. At a standby, the former marks
// the events that run at the primary.
func disableEverywhere(text string) string {
	tokens := syntax.Parts(text, 0)
	i := tokens.Find("preserve") + 1
	if i == 0 || i+2 >= len(tokens) || !tokens.Match(i, "disable on") {
		return text
	}
	return text[:tokens[i].To()] + text[tokens[i+2].To():]
}

// disableOnReplica rewrites the output of SHOW CREATE EVENT so that an enabled event does not run on a replica. The status follows
// ON COMPLETION [NOT] PRESERVE.
func disableOnReplica(text string) string {
	tokens := syntax.Parts(text, 0)
	i := tokens.Find("preserve") + 1
	if i == 0 || i == len(tokens) || tokens[i].Word != "enable" {
		return text
	}
	return text[:tokens[i].From] + "DISABLE ON SLAVE" + text[tokens[i].To():]
}
