package account

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// Grant is what GRANT gives or REVOKE takes: privileges on something.
type Grant struct {
	Privileges Privileges
	// Columns are the privileges on single columns, by name.
	Columns map[string]Privileges
	Dynamic []string
	// DB is a database's pattern, and Table a table; both are empty for all databases, and Table is for all tables of a database.
	DB, Table string
	// Routine is PROCEDURE or FUNCTION where Table is the name of one.
	Routine string
	// all: ALL PRIVILEGES.
	all bool
}

// ReadGrant reads the privileges of GRANT and REVOKE, and refuses those that cannot be had on such a thing.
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
	if !slices.Contains(dynamic, name) {
		return errorf(codeUnknownDynamic, "Dynamic privilege '%s' is not registered with the server.", name)
	}
	if g.DB != "" {
		return errorf(codeDynamicGlobal, "Illegal privilege level specified for %s", name)
	}
	g.Dynamic = append(g.Dynamic, name)
	return nil
}

// Grant is GRANT of privileges.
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
		return errNotSupported("REQUIRE in GRANT: ALTER USER sets it")
	}
	for _, spec := range stmt.Users {
		a := d.edit(d.name(spec.User))
		if a == nil {
			return mysql.NewErr(mysql.ErrCantCreateUserWithGrant)
		}
		if spec.AuthOpt != nil {
			return errNotSupported("IDENTIFIED in GRANT: ALTER USER sets it")
		}
		d.give(a, g)
	}
	return nil
}

// checkTable refuses privileges on a routine or table that does not exist, unless they are for creating it, and on columns that do not.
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

func (d *Draft) give(a *Account, g *Grant) {
	switch {
	case g.Routine != "":
		d.giveRoutine(a, g)
	case g.Table != "":
		t := a.table(g.DB, g.Table)
		if t == nil {
			a.Tables = append(a.Tables, TableGrant{DB: g.DB, Table: g.Table})
			t = &a.Tables[len(a.Tables)-1]
		}
		t.Privileges |= g.Privileges
		t.Grantor, t.Changed = d.User.Plain(), d.Now.Unix()
		t.give(g.Columns)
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
	a.tidy()
}

func (t *TableGrant) give(columns map[string]Privileges) {
	for name, p := range columns {
		i := slices.IndexFunc(t.Columns, func(c ColumnGrant) bool { return strings.EqualFold(c.Name, name) })
		if i < 0 {
			i = len(t.Columns)
			t.Columns = append(t.Columns, ColumnGrant{Name: name})
		}
		t.Columns[i].Privileges |= p
	}
}

// Revoke is REVOKE of privileges.
func (d *Draft) Revoke(stmt *ast.RevokeStmt) error {
	g, err := d.ReadGrant(stmt.Privs, stmt.ObjectType, stmt.Level)
	if err != nil {
		return err
	}
	everything := g.all && g.DB == "" && g.Privileges&GrantOption != 0 // REVOKE ALL PRIVILEGES, GRANT OPTION
	for _, spec := range stmt.Users {
		name := d.name(spec.User)
		a := d.edit(name)
		switch {
		case a == nil:
			return mysql.NewErr(mysql.ErrNonexistingGrant, name.User, name.Host)
		case everything:
			a.Grants = Grants{Roles: a.Roles}
		default:
			if err := a.take(g); err != nil {
				return err
			}
		}
		a.tidy()
	}
	return nil
}

func (a *Account) take(g *Grant) error {
	switch {
	case g.Routine != "":
		return a.takeRoutine(g)
	case g.Table != "":
		t := a.table(g.DB, g.Table)
		if t == nil || !t.hasAny(g) {
			return mysql.NewErr(mysql.ErrNonexistingTableGrant, a.User, a.Host, g.Table)
		}
		t.Privileges &^= g.Privileges
		for i := range t.Columns { // a privilege on the table is taken from its columns, too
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

// hasAny reports whether there is something of g to take.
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

// tidy removes what gives nothing any more, and orders the rest.
func (g *Grants) tidy() {
	g.Databases = slices.DeleteFunc(g.Databases, func(d DatabaseGrant) bool { return d.Privileges == 0 })
	for i := range g.Tables {
		t := &g.Tables[i]
		t.Columns = slices.DeleteFunc(t.Columns, func(c ColumnGrant) bool { return c.Privileges == 0 })
		slices.SortFunc(t.Columns, func(a, b ColumnGrant) int { return strings.Compare(a.Name, b.Name) })
	}
	g.Tables = slices.DeleteFunc(g.Tables, func(t TableGrant) bool { return t.Privileges == 0 && len(t.Columns) == 0 })
	slices.SortFunc(g.Databases, func(a, b DatabaseGrant) int { return strings.Compare(a.Pattern, b.Pattern) })
	g.tidyRoutines()
	slices.SortFunc(g.Tables, func(a, b TableGrant) int { return strings.Compare(a.DB+"\x00"+a.Table, b.DB+"\x00"+b.Table) })
}

// Withholds tells what somebody with these privileges lacks to give g away: privileges, with GRANT OPTION, or a dynamic one.
func (a *Access) Withholds(g *Grant) (missing Privileges, name string) {
	for _, name := range g.Dynamic {
		if !a.dynamic[name] {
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

// Administers reports whether a role was given WITH ADMIN OPTION.
func (a *Access) Administers(role Name) bool {
	_, admin := a.Account.hasRole(role)
	return admin
}

// pattern are the privileges on the databases of a pattern: those that were granted with the same one.
func (a *Access) pattern(pattern string) Privileges {
	if specificity(pattern) == literal {
		return a.Database(strings.ReplaceAll(pattern, `\`, ""))
	}
	p := a.global
	for _, list := range a.databases {
		for _, g := range list {
			if strings.EqualFold(g.Pattern, pattern) {
				p |= g.Privileges
			}
		}
	}
	return p
}
