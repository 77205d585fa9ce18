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

// definitions copies everything but rows.
type definitions struct {
	*copier
	from, to *sql.Conn
}

// tables makes the databases and tables. What the cluster does not support is told of all tables together, and nothing is left behind.
func (d *definitions) tables(ctx context.Context) error {
	var failed []error
	made := 0
	for _, db := range d.result.Databases {
		def, err := oneRow(ctx, d.from, "SHOW CREATE DATABASE "+sqlquote.Identifier(db))
		if err != nil {
			return err
		}
		text := strings.Replace(def["Create Database"], "CREATE DATABASE ", "CREATE DATABASE IF NOT EXISTS ", 1)
		if err := exec(ctx, d.to, text); err != nil {
			return fmt.Errorf("database %s: %w", db, err)
		}
	}
	for _, t := range d.copier.tables {
		def, err := oneRow(ctx, d.from, "SHOW CREATE TABLE "+t.quoted())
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

// program is a definition that may need others: views read views, and triggers call functions.
type program struct {
	what, db string
	settings []string
	text     string
	err      error
}

// programs copies views, routines, triggers and events. Each is tried again as long as others succeed.
func (d *definitions) programs(ctx context.Context) error {
	var list []*program
	for _, db := range d.result.Databases {
		for _, kind := range programKinds {
			found, err := d.find(ctx, db, kind)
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
		d.result.Problems = append(d.result.Problems, fmt.Sprintf("%s: %v", p.what, p.err))
	}
	return errors.Join(ctx.Err(), exec(ctx, d.to, targetSettings...))
}

// programKind is how programs of a kind are found.
type programKind struct{ name, list, text string }

var programKinds = []programKind{
	{"VIEW", "SELECT table_name FROM information_schema.views WHERE table_schema = ", "Create View"},
	{"FUNCTION", "SELECT routine_name FROM information_schema.routines WHERE routine_type = 'FUNCTION' AND routine_schema = ", "Create Function"},
	{"PROCEDURE", "SELECT routine_name FROM information_schema.routines WHERE routine_type = 'PROCEDURE' AND routine_schema = ", "Create Procedure"},
	{"TRIGGER", "SELECT trigger_name FROM information_schema.triggers WHERE trigger_schema = ", "SQL Original Statement"},
	{"EVENT", "SELECT event_name FROM information_schema.events WHERE event_schema = ", "Create Event"},
}

func (d *definitions) find(ctx context.Context, db string, k programKind) ([]*program, error) {
	names, err := texts(ctx, d.from, k.list+quoteText(db))
	if err != nil {
		return nil, err
	}
	var out []*program
	for _, name := range names {
		def, err := oneRow(ctx, d.from, "SHOW CREATE "+k.name+" "+sqlquote.Identifier(db)+"."+sqlquote.Identifier(name))
		if err != nil {
			return nil, err
		}
		p := &program{what: strings.ToLower(k.name) + " " + db + "." + name, db: db, text: def[k.text]}
		if k.name == "EVENT" && d.Follow { // what events do comes from the source
			p.text = disabled(p.text)
		}
		p.settings = []string{"SET sql_mode = " + quoteText(def["sql_mode"])}
		if zone := def["time_zone"]; zone != "" {
			p.settings = append(p.settings, "SET time_zone = "+quoteText(zone))
		}
		if p.text == "" {
			d.result.Problems = append(d.result.Problems, p.what+": the source does not show its definition to this user")
			continue
		}
		out = append(out, p)
	}
	return out, nil
}

// disabled makes an enabled event one that does not run on a replica. SHOW CREATE EVENT has the word in front of COMMENT and DO.
func disabled(text string) string {
	return strings.Replace(text, " ENABLE", " DISABLE ON SLAVE", 1)
}

// systemUsers come with servers.
var systemUsers = []string{"root", "mysql.sys", "mysql.session", "mysql.infoschema", "mariadb.sys", "mysql", "debian-sys-maint", "healthcheck", ""}

// users copies accounts with their passwords, and returns the statements that give them their privileges. Accounts that the cluster has stay as they
// are.
func (d *definitions) users(ctx context.Context) (grants []*program, err error) {
	names, err := texts(ctx, d.from, "SELECT CONCAT(user, '\\n', host) FROM mysql.user")
	if err != nil {
		d.result.Problems = append(d.result.Problems, fmt.Sprintf("users: %v", err))
		return nil, ctx.Err()
	}
	if err := exec(ctx, d.from, "SET print_identified_with_as_hex = 1"); err != nil && !isCode(err, codeUnknownVariable) { // MariaDB has no such hashes
		return nil, err
	}
	for _, name := range names {
		user, host, _ := strings.Cut(name, "\n")
		if slices.Contains(systemUsers, user) {
			continue
		}
		account := quoteText(user) + "@" + quoteText(host)
		def, err := texts(ctx, d.from, "SHOW CREATE USER "+account)
		if err == nil && len(def) > 0 {
			err = exec(ctx, d.to, strings.Replace(def[0], "CREATE USER ", "CREATE USER IF NOT EXISTS ", 1))
		}
		if err != nil {
			d.result.Problems = append(d.result.Problems, fmt.Sprintf("user %s: %v", account, err))
			continue
		}
		list, err := texts(ctx, d.from, "SHOW GRANTS FOR "+account)
		if err != nil {
			return nil, err
		}
		for _, text := range list {
			grants = append(grants, &program{what: "privileges of " + account, text: withoutPassword(text)})
		}
	}
	return grants, ctx.Err()
}

// withoutPassword leaves the password out that MariaDB repeats behind each account.
func withoutPassword(grant string) string {
	before, after, found := strings.Cut(grant, " IDENTIFIED ")
	if !found {
		return grant
	}
	parts := strings.SplitN(after, "'", 3)
	return before + parts[len(parts)-1]
}

// grant gives accounts their privileges, when all that these are about is there.
func (d *definitions) grant(ctx context.Context, grants []*program) error {
	for _, g := range grants {
		if err := exec(ctx, d.to, g.text); err != nil {
			d.result.Problems = append(d.result.Problems, fmt.Sprintf("%s: %v", g.what, err))
		}
	}
	return ctx.Err()
}

const codeUnknownVariable = 1193
