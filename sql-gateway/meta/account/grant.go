package account

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Grant is the subject of a GRANT or REVOKE: a set of privileges and the object to which they apply.
type Grant struct {
	Privileges Privileges
	// Columns holds the column-level privileges, by column name.
	Columns map[string]Privileges
	Dynamic []string
	// DB is a database name or pattern, and Table a table name. Both are empty at the global level, and Table is empty at the
	// database level.
	DB, Table string
	// Routine is PROCEDURE or FUNCTION if Table names a routine.
	Routine string
	// all is true for ALL PRIVILEGES.
	all bool
}

// ReadGrant builds a Grant from the clauses of GRANT or REVOKE. It rejects privileges that are invalid at the given level.
func (c *Context) ReadGrant(privs []*ast.PrivElem, object ast.ObjectTypeType, level *ast.GrantLevel) (*Grant, error) {
	g := &Grant{Routine: routineKinds[object]}
	limit := onServer
	if level.Level != ast.GrantLevelGlobal {
		if g.DB, limit = level.DBName, onDatabase; g.DB == "" {
			g.DB = c.DB
		}
		if g.DB == "" {
			return nil, mysql.NewErr(mysql.ErrNoDB)
		}
	}
	if level.Level == ast.GrantLevelTable {
		g.Table, limit = level.TableName, onTable
	}
	if g.Routine != "" {
		if limit = OnRoutine; g.Table == "" {
			return nil, mysql.NewErr(mysql.ErrIllegalGrantForTable)
		}
	}
	for _, p := range privs {
		if err := g.read(p, limit); err != nil {
			return nil, err
		}
	}
	return g, nil
}

func (g *Grant) read(p *ast.PrivElem, limit Privileges) error {
	bit := Privileges(p.Priv)
	switch {
	case p.Priv == mysql.AllPriv:
		g.all = true
		g.Privileges |= limit
		if g.DB == "" {
			g.Dynamic = DynamicNames()
		}
		return nil
	case p.Priv == mysql.ExtendedPriv:
		return g.readDynamic(strings.ToUpper(p.Name))
	case p.Priv == mysql.UsagePriv:
		return nil
	case bit&(onServer|GrantOption) == 0:
		return errNotSupported("the privilege %s", strings.ToUpper(p.Priv.String()))
	case bit&(limit|GrantOption) == 0 && g.Table != "":
		return mysql.NewErr(mysql.ErrIllegalGrantForTable)
	case bit&(limit|GrantOption) == 0:
		return mysql.NewErr(mysql.ErrWrongUsage, "DB GRANT", "GLOBAL PRIVILEGES")
	case len(p.Cols) == 0:
		g.Privileges |= bit
		return nil
	case g.Table == "":
		return mysql.NewErr(mysql.ErrIllegalGrantForTable)
	case bit&onColumn == 0:
		return mysql.NewErr(mysql.ErrWrongUsage, "COLUMN GRANT", "NON-COLUMN PRIVILEGES")
	}
	if g.Columns == nil {
		g.Columns = make(map[string]Privileges)
	}
	for _, col := range p.Cols {
		g.Columns[col.Name.O] |= bit
	}
	return nil
}

func (g *Grant) readDynamic(name string) error {
	if !slices.Contains(dynamic, name) && name != FileRead {
		return sqlerr.Errorf(codeUnknownDynamic, "Dynamic privilege '%s' is not registered with the server.", name)
	}
	if g.DB != "" {
		return sqlerr.Errorf(codeDynamicGlobal, "Illegal privilege level specified for %s", name)
	}
	g.Dynamic = append(g.Dynamic, name)
	return nil
}

// Grant executes GRANT for privileges.
func (d *Draft) Grant(stmt *ast.GrantStmt) error {
	g, err := d.ReadGrant(stmt.Privs, stmt.ObjectType, stmt.Level)
	if err != nil {
		return err
	}
	if err := d.checkTable(g); err != nil {
		return err
	}
	if stmt.WithGrant {
		g.Privileges |= GrantOption
	}
	if len(stmt.AuthTokenOrTLSOptions) > 0 {
		return errNotSupported("REQUIRE in GRANT: use ALTER USER")
	}
	for _, spec := range stmt.Users {
		a := d.edit(d.name(spec.User))
		if a == nil {
			return mysql.NewErr(mysql.ErrCantCreateUserWithGrant)
		}
		if spec.AuthOpt != nil {
			return errNotSupported("IDENTIFIED in GRANT: use ALTER USER")
		}
		d.addGrant(a, g)
	}
	return nil
}

// checkTable rejects a grant on a routine, table or column that does not exist. A table may be missing if the grant includes CREATE
// and names no columns.
func (d *Draft) checkTable(g *Grant) error {
	if g.Routine != "" && !d.HasRoutine(g.Routine, g.DB, g.Table) {
		return mysql.NewErr(mysql.ErrSpDoesNotExist, g.Routine, g.Table)
	}
	if g.Table == "" || g.Routine != "" {
		return nil
	}
	columns, ok := d.Columns(g.DB, g.Table)
	if !ok && (g.Privileges&Create == 0 || len(g.Columns) > 0) {
		return mysql.NewErr(mysql.ErrNoSuchTable, g.DB, g.Table)
	}
	for name := range g.Columns {
		if !slices.ContainsFunc(columns, func(c string) bool { return strings.EqualFold(c, name) }) {
			return mysql.NewErr(mysql.ErrBadField, name, g.Table)
		}
	}
	return nil
}

// addGrant adds the privileges in g to a.
func (d *Draft) addGrant(a *Account, g *Grant) {
	switch {
	case g.Routine != "":
		d.addRoutineGrant(a, g)
	case g.Table != "":
		t := a.table(g.DB, g.Table)
		if t == nil {
			a.Tables = append(a.Tables, TableGrant{DB: g.DB, Table: g.Table})
			t = &a.Tables[len(a.Tables)-1]
		}
		t.Privileges |= g.Privileges
		t.Grantor, t.Changed = d.User.Plain(), d.Now.Unix()
		for name, p := range g.Columns {
			t.addColumn(name, p)
		}
	case g.DB != "":
		db := a.database(g.DB)
		if db == nil {
			a.Databases = append(a.Databases, DatabaseGrant{Pattern: g.DB})
			db = &a.Databases[len(a.Databases)-1]
		}
		db.Privileges |= g.Privileges
	default:
		a.Global |= g.Privileges
		if a.Dynamic == nil {
			a.Dynamic = make(map[string]bool, len(g.Dynamic))
		}
		for _, name := range g.Dynamic {
			a.Dynamic[name] = a.Dynamic[name] || g.Privileges&GrantOption != 0
		}
	}
	a.normalize()
}

func (t *TableGrant) addColumn(name string, p Privileges) {
	i := slices.IndexFunc(t.Columns, func(c ColumnGrant) bool { return strings.EqualFold(c.Name, name) })
	if i < 0 {
		i = len(t.Columns)
		t.Columns = append(t.Columns, ColumnGrant{Name: name})
	}
	t.Columns[i].Privileges |= p
}

// Revoke executes REVOKE for privileges.
func (d *Draft) Revoke(stmt *ast.RevokeStmt) error {
	g, err := d.ReadGrant(stmt.Privs, stmt.ObjectType, stmt.Level)
	if err != nil {
		return err
	}
	everything := g.all && g.DB == "" // as in MySQL, REVOKE ALL ON *.* equals REVOKE ALL PRIVILEGES, GRANT OPTION
	for _, spec := range stmt.Users {
		name := d.name(spec.User)
		a := d.edit(name)
		switch {
		case a == nil:
			return mysql.NewErr(mysql.ErrNonexistingGrant, name.User, name.Host)
		case everything:
			a.Grants = Grants{Roles: a.Roles}
		default:
			if err := a.revoke(g); err != nil {
				return err
			}
		}
		a.normalize()
	}
	return nil
}

// revoke removes the privileges in g from a. Below the global level, it fails if there is no matching grant.
func (a *Account) revoke(g *Grant) error {
	switch {
	case g.Routine != "":
		return a.revokeRoutine(g)
	case g.Table != "":
		t := a.table(g.DB, g.Table)
		if t == nil || !t.hasAny(g) {
			return mysql.NewErr(mysql.ErrNonexistingTableGrant, a.User, a.Host, g.Table)
		}
		t.Privileges &^= g.Privileges
		for i := range t.Columns { // revoking a table privilege also revokes it from the columns
			t.Columns[i].Privileges &^= g.Privileges
			for name, p := range g.Columns {
				if strings.EqualFold(name, t.Columns[i].Name) {
					t.Columns[i].Privileges &^= p
				}
			}
		}
	case g.DB != "":
		db := a.database(g.DB)
		if db == nil {
			return mysql.NewErr(mysql.ErrNonexistingGrant, a.User, a.Host)
		}
		db.Privileges &^= g.Privileges
	default:
		a.Global &^= g.Privileges
		for _, name := range g.Dynamic {
			delete(a.Dynamic, name)
		}
		if g.Privileges&GrantOption != 0 {
			for name := range a.Dynamic {
				a.Dynamic[name] = false
			}
		}
	}
	return nil
}

// hasAny reports whether t includes any privilege in g.
func (t *TableGrant) hasAny(g *Grant) bool {
	has := t.Privileges&g.Privileges != 0
	for _, c := range t.Columns {
		has = has || c.Privileges&g.Privileges != 0
		for name, p := range g.Columns {
			has = has || strings.EqualFold(name, c.Name) && c.Privileges&p != 0
		}
	}
	return has
}

// normalize removes empty grants and sorts the rest.
func (g *Grants) normalize() {
	g.Databases = slices.DeleteFunc(g.Databases, func(d DatabaseGrant) bool { return d.Privileges == 0 })
	for i := range g.Tables {
		t := &g.Tables[i]
		t.Columns = slices.DeleteFunc(t.Columns, func(c ColumnGrant) bool { return c.Privileges == 0 })
		slices.SortFunc(t.Columns, func(a, b ColumnGrant) int { return strings.Compare(a.Name, b.Name) })
	}
	g.Tables = slices.DeleteFunc(g.Tables, func(t TableGrant) bool { return t.Privileges == 0 && len(t.Columns) == 0 })
	slices.SortFunc(g.Databases, func(a, b DatabaseGrant) int { return strings.Compare(a.Pattern, b.Pattern) })
	g.normalizeRoutines()
	slices.SortFunc(g.Tables, func(a, b TableGrant) int {
		return cmp.Or(strings.Compare(a.DB, b.DB), strings.Compare(a.Table, b.Table))
	})
}

// Withholds returns the privileges that the connection lacks to grant or revoke g. It must hold each privilege together with GRANT
// OPTION. If it lacks a dynamic privilege or that privilege's GRANT OPTION, name is that privilege.
func (a *Access) Withholds(g *Grant) (missing Privileges, name string) {
	for _, name := range g.Dynamic {
		implied := name == FileRead && a.global&(File|GrantOption) == File|GrantOption
		if _, option := a.hasDynamic(name); !option && !implied {
			return GrantOption, name
		}
	}
	need, have := g.Privileges|GrantOption, a.global
	switch {
	case g.Routine != "":
		have = a.Routine(g.Routine, g.DB, g.Table)
	case g.Table != "":
		db, table := strings.ToLower(g.DB), strings.ToLower(g.Table)
		have, _ = a.Table(db, table)
		for name, p := range g.Columns {
			missing |= p &^ a.Column(db, table, strings.ToLower(name))
		}
	case g.DB != "":
		have = a.pattern(g.DB)
	}
	return missing | need&^have, ""
}

// Administers reports whether the account was granted the role WITH ADMIN OPTION.
func (a *Access) Administers(role Name) bool {
	_, admin := a.Account.hasRole(role)
	return admin
}

// pattern returns the privileges on all databases that match a pattern. If the pattern has wildcards, only global grants and grants
// on the identical pattern count.
func (a *Access) pattern(pattern string) Privileges {
	if specificity(pattern) == literal {
		return a.Database(strings.ReplaceAll(pattern, `\`, ""))
	}
	p := a.global
	for _, x := range a.indexes {
		for _, g := range x.databases {
			if strings.EqualFold(g.Pattern, pattern) {
				p |= g.Privileges
			}
		}
	}
	return p
}
