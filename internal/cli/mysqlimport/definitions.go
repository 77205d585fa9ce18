package mysqlimport

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/sqlquote"
)

// definitions copies everything except rows: tables, stored programs, accounts and privileges.
type definitions struct {
	*copier
	from, to *sql.Conn
}

// createTables creates the databases and tables. If the cluster rejects any table, it drops the databases again and returns the
// errors of all failed tables together.
func (d *definitions) createTables(ctx context.Context) error {
	var failed []error
	made := 0
	for _, db := range d.result.Databases {
		def, err := queryRow(ctx, d.from, "SHOW CREATE DATABASE "+sqlquote.Identifier(db))
		if err != nil {
			return err
		}
		text := strings.Replace(def["Create Database"], "CREATE DATABASE ", "CREATE DATABASE IF NOT EXISTS ", 1)
		if err := exec(ctx, d.to, text); err != nil {
			return fmt.Errorf("database %s: %w", db, err)
		}
	}
	for _, t := range d.copier.tables {
		def, err := queryRow(ctx, d.from, "SHOW CREATE TABLE "+t.quoted())
		if err == nil {
			err = exec(ctx, d.to, "USE "+sqlquote.Identifier(t.db), def["Create Table"])
		}
		if err != nil {
			failed = append(failed, fmt.Errorf("table %s.%s: %w", t.db, t.name, err))
			continue
		}
		made++
	}
	if len(failed) == 0 {
		return nil
	}
	for _, db := range d.result.Databases {
		failed = append(failed, exec(ctx, d.to, "DROP DATABASE "+sqlquote.Identifier(db)))
	}
	return errors.Join(failed...)
}

// program is a definition that may depend on others: views read views, and triggers call functions.
type program struct {
	description, db string
	settings        []string
	text            string
	err             error
}

// copyPrograms copies views, routines, triggers and events. To resolve dependencies, it retries the failed ones until a round makes
// no progress.
func (d *definitions) copyPrograms(ctx context.Context) error {
	var list []*program
	for _, db := range d.result.Databases {
		for _, kind := range programKinds {
			found, err := d.findPrograms(ctx, db, kind)
			if err != nil {
				return fmt.Errorf("source: %w", err)
			}
			list = append(list, found...)
		}
	}
	for progress := true; progress && len(list) > 0; {
		before := len(list)
		list = slices.DeleteFunc(list, func(p *program) bool {
			p.err = exec(ctx, d.to, append(slices.Clone(p.settings), "USE "+sqlquote.Identifier(p.db), p.text)...)
			return p.err == nil
		})
		progress = len(list) < before
	}
	for _, p := range list {
		d.result.Problems = append(d.result.Problems, fmt.Sprintf("%s: %v", p.description, p.err))
	}
	return errors.Join(ctx.Err(), exec(ctx, d.to, targetSettings...))
}

// programKind describes one kind of program: its keyword, the query prefix that lists the programs of a database, and the column of
// SHOW CREATE that holds the definition.
type programKind struct{ name, listQuery, textColumn string }

var programKinds = []programKind{
	{"VIEW", "SELECT table_name FROM information_schema.views WHERE table_schema = ", "Create View"},
	{
		"FUNCTION", "SELECT routine_name FROM information_schema.routines WHERE routine_type = 'FUNCTION' AND routine_schema = ",
		"Create Function",
	},
	{
		"PROCEDURE", "SELECT routine_name FROM information_schema.routines WHERE routine_type = 'PROCEDURE' AND routine_schema = ",
		"Create Procedure",
	},
	{"TRIGGER", "SELECT trigger_name FROM information_schema.triggers WHERE trigger_schema = ", "SQL Original Statement"},
	{"EVENT", "SELECT event_name FROM information_schema.events WHERE event_schema = ", "Create Event"},
}

func (d *definitions) findPrograms(ctx context.Context, db string, k programKind) ([]*program, error) {
	names, err := queryStrings(ctx, d.from, k.listQuery+quoteText(db))
	if err != nil {
		return nil, err
	}
	var out []*program
	for _, name := range names {
		def, err := queryRow(ctx, d.from, "SHOW CREATE "+k.name+" "+sqlquote.Identifier(db)+"."+sqlquote.Identifier(name))
		if err != nil {
			return nil, err
		}
		p := &program{description: strings.ToLower(k.name) + " " + db + "." + name, db: db, text: def[k.textColumn]}
		if k.name == "EVENT" && d.Follow { // the changes that events make are replicated from the source
			p.text = disableOnReplica(p.text)
		}
		p.settings = []string{"SET sql_mode = " + quoteText(def["sql_mode"])}
		if zone := def["time_zone"]; zone != "" {
			p.settings = append(p.settings, "SET time_zone = "+quoteText(zone))
		}
		if p.text == "" {
			d.result.Problems = append(d.result.Problems, p.description+": the source does not show its definition to this user")
			continue
		}
		out = append(out, p)
	}
	return out, nil
}

// disableOnReplica rewrites the definition of an enabled event so that it does not run on a replica. In SHOW CREATE EVENT, ENABLE
// precedes COMMENT and DO, so the first occurrence is the keyword.
func disableOnReplica(text string) string {
	return strings.Replace(text, " ENABLE", " DISABLE ON SLAVE", 1)
}

// systemUsers are the accounts that servers are installed with. They are not copied.
var systemUsers = []string{
	"root", "mysql.sys", "mysql.session", "mysql.infoschema", "mariadb.sys", "mysql", "debian-sys-maint", "healthcheck", "",
}

// copyUsers copies accounts with their passwords and returns their GRANT statements. Accounts that already exist in the cluster are
// not recreated.
func (d *definitions) copyUsers(ctx context.Context) (grants []*program, err error) {
	names, err := queryStrings(ctx, d.from, "SELECT CONCAT(user, '\\n', host) FROM mysql.user")
	if err != nil {
		d.result.Problems = append(d.result.Problems, fmt.Sprintf("users: %v", err))
		return nil, ctx.Err()
	}
	// MariaDB has neither this variable nor the binary password hashes that need it.
	if err := exec(ctx, d.from, "SET print_identified_with_as_hex = 1"); err != nil && !isCode(err, codeUnknownVariable) {
		return nil, err
	}
	for _, name := range names {
		user, host, _ := strings.Cut(name, "\n")
		if slices.Contains(systemUsers, user) {
			continue
		}
		account := quoteText(user) + "@" + quoteText(host)
		def, err := queryStrings(ctx, d.from, "SHOW CREATE USER "+account)
		if err == nil && len(def) > 0 {
			err = exec(ctx, d.to, strings.Replace(def[0], "CREATE USER ", "CREATE USER IF NOT EXISTS ", 1))
		}
		if err != nil {
			d.result.Problems = append(d.result.Problems, fmt.Sprintf("user %s: %v", account, err))
			continue
		}
		list, err := queryStrings(ctx, d.from, "SHOW GRANTS FOR "+account)
		if err != nil {
			return nil, err
		}
		for _, text := range list {
			grants = append(grants, &program{description: "privileges of " + account, text: withoutPassword(text)})
		}
	}
	return grants, ctx.Err()
}

// withoutPassword removes the IDENTIFIED clause that MariaDB includes in the output of SHOW GRANTS.
func withoutPassword(grant string) string {
	before, after, found := strings.Cut(grant, " IDENTIFIED ")
	if !found {
		return grant
	}
	parts := strings.SplitN(after, "'", 3)
	return before + parts[len(parts)-1]
}

// applyGrants executes the GRANT statements. The objects that they refer to must exist.
func (d *definitions) applyGrants(ctx context.Context, grants []*program) error {
	for _, g := range grants {
		if err := exec(ctx, d.to, g.text); err != nil {
			d.result.Problems = append(d.result.Problems, fmt.Sprintf("%s: %v", g.description, err))
		}
	}
	return ctx.Err()
}

const codeUnknownVariable = 1193
