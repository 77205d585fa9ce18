package show

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// This file implements the SHOW statements for the server and the session.

func variables(_ context.Context, q *request, t *Result) error {
	for _, v := range q.Variables(q.stmt.GlobalScope) {
		t.Add(v[0], v[1])
	}
	return nil
}

func status(_ context.Context, q *request, t *Result) error {
	for _, v := range q.Status(q.stmt.GlobalScope) {
		t.Add(v[0], v[1])
	}
	return nil
}

// warningsHeader returns the columns of SHOW WARNINGS and SHOW ERRORS, including their COUNT(*) forms.
func warningsHeader(q *request) ([]string, error) {
	switch {
	case !q.stmt.CountWarningsOrErrors:
		return []string{"Level", "#Code", "Message"}, nil
	case q.stmt.Tp == ast.ShowErrors:
		return []string{"#@@session.error_count"}, nil
	default:
		return []string{"#@@session.warning_count"}, nil
	}
}

func warnings(_ context.Context, q *request, t *Result) error {
	list := slices.Clone(q.Warnings())
	if q.stmt.Tp == ast.ShowErrors {
		list = slices.DeleteFunc(list, func(w interpreter.Diagnostic) bool { return w.Level != "Error" })
	}
	if q.stmt.CountWarningsOrErrors {
		t.Add(int64(len(list)))
		return nil
	}
	_, limit := dialect.ShowClauses(q.stmt)
	list = list[min(limit.Offset, uint64(len(list))):]
	for _, w := range list[:min(limit.Count, uint64(len(list)))] {
		t.Add(w.Level, int64(w.Code), w.Message)
	}
	return nil
}

func charsets(_ context.Context, q *request, t *Result) error {
	for _, r := range infoschema.CharacterSets(q.Source) {
		t.Add(r[0], r[2], r[1], r[3])
	}
	return nil
}

var collationColumns = []string{"Collation", "Charset", "#Id", "Default", "Compiled", "#Sortlen", "Pad_attribute"}

var engineColumns = []string{"Engine", "Support", "Comment", "Transactions", "XA", "Savepoints"}

// truncatedInfoBytes is the length to which SHOW PROCESSLIST without FULL truncates statements.
const truncatedInfoBytes = 100

func processList(_ context.Context, q *request, t *Result) error {
	for _, p := range q.Processes() {
		info := p.Info
		if !q.stmt.Full && len(info) > truncatedInfoBytes {
			info = strings.ToValidUTF8(info[:truncatedInfoBytes], "")
		}
		db, seconds := infoschema.TextOrNull(p.DB), int64(time.Since(p.Since)/time.Second)
		t.Add(p.ID, p.User, p.Host, db, p.Command, seconds, p.State, infoschema.TextOrNull(info))
	}
	return nil
}

// account returns the account that SHOW GRANTS or SHOW CREATE USER refers to.
func (q *request) account() (account.Name, error) {
	u := q.stmt.User
	if u == nil || u.CurrentUser {
		return q.Access().Account.Name, nil
	}
	name := account.NewName(u.Username, u.Hostname)
	if q.Catalog().Accounts().Get(name) == nil {
		if q.stmt.Tp == ast.ShowCreateUser {
			return name, sqlerr.New(mysql.ErrCannotUser, "SHOW CREATE USER", name)
		}
		return name, sqlerr.New(mysql.ErrNonexistingGrant, name.User, name.Host)
	}
	return name, nil
}

func grantsHeader(q *request) ([]string, error) {
	name, err := q.account()
	return []string{"Grants for " + name.Plain()}, err
}

// grants implements SHOW GRANTS. It includes the privileges of the roles that USING names. For the current user, these default to
// the active roles.
func grants(_ context.Context, q *request, t *Result) error {
	name, err := q.account()
	if err != nil {
		return err
	}
	set := q.Catalog().Accounts()
	var using []account.Name
	if u := q.stmt.User; u == nil || u.CurrentUser {
		using = q.Access().Roles
	}
	if len(q.stmt.Roles) > 0 {
		if using, err = set.Using(name, q.stmt.Roles); err != nil {
			return err
		}
	}
	for _, line := range set.ShowGrants(name, using) {
		t.Add(q.quoted(line))
	}
	return nil
}

func createUserHeader(q *request) ([]string, error) {
	name, err := q.account()
	return []string{"CREATE USER for " + name.Plain()}, err
}

// createUser implements SHOW CREATE USER. It includes the password hash only for users who can also read it from mysql.user.
func createUser(_ context.Context, q *request, t *Result) error {
	name, err := q.account()
	if err != nil {
		return err
	}
	if a := q.Catalog().Accounts().Get(name); a != nil {
		text := a.ShowCreate(q.Access().Database(infoschema.SystemName)&account.Select != 0)
		t.Add(q.quoted(text))
	}
	return nil
}

func plugins(_ context.Context, _ *request, t *Result) error {
	t.Add(mysql.AuthNativePassword, "ACTIVE", "AUTHENTICATION", nil, "Apache-2.0")
	t.Add(mysql.AuthCachingSha2Password, "ACTIVE", "AUTHENTICATION", nil, "Apache-2.0")
	return nil
}

func privileges(_ context.Context, _ *request, t *Result) error {
	for _, p := range account.Describe() {
		t.Add(p[0], p[1], p[2])
	}
	return nil
}
