package mysqlimport

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/sqlclient"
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
func readDefinitions(ctx context.Context, from querier, inv *inventory) (map[object]definition, error) {
	version, err := queryStrings(ctx, from, "SELECT VERSION()")
	if err != nil {
		return nil, err
	}
	out := map[object]definition{}
	for _, t := range inv.tables {
		row, err := queryRow(ctx, from, "SHOW CREATE TABLE "+t.quoted())
		if err != nil {
			return nil, fmt.Errorf("%s: %w", t, err)
		}
		out[t.object] = definition{text: definitionText(row, "table", version[0])}
	}
	for _, p := range inv.programs {
		if definitionColumns[p.kind] == "" {
			out[p.object] = definition{unavailable: "not supported"}
			continue
		}
		row, err := queryRow(ctx, from, "SHOW CREATE "+p.kind+" "+p.quoted())
		d := definition{text: definitionText(row, p.kind, version[0]), settings: []string{"SET sql_mode = " + quoteText(row["sql_mode"])}}
		switch {
		case sqlclient.IsRefusal(err):
			d.unavailable = err.Error()
		case err != nil:
			return nil, err
		case d.text == "":
			d.unavailable = "the source's user needs SHOW_ROUTINE (MariaDB: SELECT on mysql.proc) to read its definition"
		}
		d.collation = row["Database Collation"]
		for _, name := range []string{"time_zone", "collation_connection"} {
			if row[name] != "" {
				d.settings = append(d.settings, "SET "+name+" = "+quoteText(row[name]))
			}
		}
		out[p.object] = d
	}
	return out, nil
}

// definitionText returns the statement in a result of SHOW CREATE. What is a comment to a source of that version stays one.
func definitionText(row map[string]string, kind, version string) string {
	text := row[definitionColumns[kind]]
	if strings.Contains(version, "-Scree") {
		return text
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

// withoutCounter removes the AUTO_INCREMENT option, which inserts change, from a table's definition.
func withoutCounter(text string) string {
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

// createTables creates the missing databases and all tables. It returns the errors of all rejected tables together.
func (c *copier) createTables(ctx context.Context) error {
	for _, db := range c.result.Databases {
		if err := c.createDatabase(ctx, db); err != nil {
			return fmt.Errorf("database %s: %w", db, err)
		}
	}
	sets, err := queryRows(ctx, c.from, "SELECT character_set_name, default_collate_name FROM information_schema.character_sets"+
		" WHERE character_set_name <> 'binary'")
	if err != nil {
		return err
	}
	defaults := map[string]string{}
	for _, row := range sets {
		defaults[row[0]] = row[1]
	}
	var failed []error
	for _, t := range c.objects.tables {
		err := sqlclient.Exec(ctx, c.to, "USE "+sqlquote.Identifier(t.db), withCollations(c.definitions[t.object].text, defaults))
		if err == nil {
			c.undo = append(c.undo, "DROP TABLE IF EXISTS "+t.quoted())
			continue
		}
		if failed = append(failed, fmt.Errorf("%s: %w", t, err)); !sqlclient.IsRefusal(err) {
			break
		}
	}
	return errors.Join(failed...)
}

func (c *copier) createDatabase(ctx context.Context, db string) error {
	row, err := queryRow(ctx, c.from, "SHOW CREATE DATABASE "+sqlquote.Identifier(db))
	if err != nil {
		return err
	}
	if err = sqlclient.Exec(ctx, c.to, row["Create Database"]); err == nil {
		c.undo = append(c.undo, "DROP DATABASE IF EXISTS "+sqlquote.Identifier(db))
	} else if sqlclient.IsCode(err, codeDatabaseExists) {
		return nil
	}
	return err
}

// copyCollations sets the default collation of each database, also of those that existed. New tables inherit it.
func (c *copier) copyCollations(ctx context.Context) error {
	for _, db := range c.result.Databases {
		want, err := queryRow(ctx, c.from, collationQuery(db))
		if err != nil {
			return err
		}
		if err := c.result.addRefusal("default collation of database "+db, c.setCollation(ctx, db, want["name"])); err != nil {
			return err
		}
	}
	return nil
}

func collationQuery(db string) string {
	return "SELECT default_collation_name AS name FROM information_schema.schemata WHERE schema_name = " + quoteText(db)
}

// setCollation gives a database of the cluster a default collation, unless name is empty.
func (c *copier) setCollation(ctx context.Context, db, name string) error {
	have, err := queryRow(ctx, c.to, collationQuery(db))
	if err != nil || name == "" || have["name"] == name {
		return err
	}
	return sqlclient.Exec(ctx, c.to, "ALTER DATABASE "+sqlquote.Identifier(db)+" COLLATE "+sqlquote.Identifier(name))
}

// createPrograms creates the views, routines, triggers and events. Views depend on functions and on each other, so it retries the
// rejected ones until a round makes no progress. Triggers fire in the order of their creation.
func (c *copier) createPrograms(ctx context.Context) error {
	conn, err := c.to.open(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	for todo := c.objects.programs; len(todo) > 0; {
		var retry []program
		var reasons []error
		for _, p := range todo {
			d := c.definitions[p.object]
			if d.unavailable != "" {
				c.result.addProblem("%s: %s", p, d.unavailable)
				continue
			}
			if p.kind == "event" && c.Follow { // the changes that events make are replicated from the source
				d.text = disableOnReplica(d.text)
			}
			err := c.setCollation(ctx, p.db, d.collation)
			if err == nil {
				err = sqlclient.Exec(ctx, conn, slices.Concat([]string{"USE " + sqlquote.Identifier(p.db)}, d.settings, []string{d.text})...)
			}
			if p.kind == "view" && sqlclient.IsRefusal(err) {
				retry, reasons = append(retry, p), append(reasons, err)
			} else if err := c.result.addRefusal(p.String(), err); err != nil {
				return err
			}
		}
		if len(retry) == len(todo) {
			for i, p := range retry {
				c.result.addProblem("%s: %v", p, reasons[i])
			}
			break
		}
		todo = retry
	}
	return nil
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
