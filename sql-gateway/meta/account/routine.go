package account

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// OnRoutine are the privileges that can be granted on a routine, without GrantOption.
const OnRoutine = Execute | AlterRoutine

// RoutineGrant has privileges on a procedure or function.
type RoutineGrant struct {
	Kind       string     `json:"kind"` // PROCEDURE or FUNCTION
	DB         string     `json:"db"`
	Name       string     `json:"name"`
	Privileges Privileges `json:"privileges"`
	Grantor    string     `json:"grantor,omitempty"`
	Changed    int64      `json:"changed,omitempty"`
}

// routineKinds are the words of GRANT for what is no table.
var routineKinds = map[ast.ObjectTypeType]string{ast.ObjectTypeProcedure: "PROCEDURE", ast.ObjectTypeFunction: "FUNCTION"}

func (r *RoutineGrant) is(kind, db, name string) bool {
	return r.Kind == kind && strings.EqualFold(r.DB, db) && strings.EqualFold(r.Name, name)
}

func (g *Grants) routine(kind, db, name string) *RoutineGrant {
	for i := range g.Routines {
		if r := &g.Routines[i]; r.is(kind, db, name) {
			return r
		}
	}
	return nil
}

func (d *Draft) giveRoutine(a *Account, g *Grant) {
	r := a.routine(g.Routine, g.DB, g.Table)
	if r == nil {
		a.Routines = append(a.Routines, RoutineGrant{Kind: g.Routine, DB: g.DB, Name: g.Table})
		r = &a.Routines[len(a.Routines)-1]
	}
	r.Privileges |= g.Privileges
	r.Grantor, r.Changed = d.User.Plain(), d.Now.Unix()
}

func (a *Account) takeRoutine(g *Grant) error {
	r := a.routine(g.Routine, g.DB, g.Table)
	if r == nil || r.Privileges&g.Privileges == 0 {
		return mysql.NewErr(mysql.ErrNonexistingProcGrant, a.User, a.Host, g.Table)
	}
	r.Privileges &^= g.Privileges
	return nil
}

// tidyRoutines removes what gives nothing any more, and orders the rest: procedures first.
func (g *Grants) tidyRoutines() {
	g.Routines = slices.DeleteFunc(g.Routines, func(r RoutineGrant) bool { return r.Privileges == 0 })
	slices.SortFunc(g.Routines, func(a, b RoutineGrant) int {
		return cmp.Or(strings.Compare(b.Kind, a.Kind), strings.Compare(a.DB, b.DB), strings.Compare(a.Name, b.Name))
	})
}

// OwnRoutine gives the statement's user the privileges on a routine that it has created.
func (d *Draft) OwnRoutine(kind, db, name string) error {
	if a := d.edit(d.User); a != nil {
		d.giveRoutine(a, &Grant{Routine: kind, DB: db, Table: name, Privileges: OnRoutine})
		a.tidy()
	}
	return nil
}

// ForgetRoutine takes all privileges on a routine that is dropped.
func (d *Draft) ForgetRoutine(kind, db, name string) error {
	for _, user := range d.names() {
		if d.get(user).routine(kind, db, name) == nil {
			continue
		}
		a := d.edit(user)
		a.Routines = slices.DeleteFunc(a.Routines, func(r RoutineGrant) bool { return r.is(kind, db, name) })
	}
	return nil
}

// GrantedOn reports whether an account has privileges on a routine itself.
func (s *Set) GrantedOn(kind, db, name string) bool {
	return slices.ContainsFunc(s.List(), func(a *Account) bool { return a.routine(kind, db, name) != nil })
}

// routineName is in lower case, but for the kind.
type routineName struct{ kind, db, name string }

func (a *Access) addRoutines(g *Grants) {
	for _, r := range g.Routines {
		if a.routines == nil {
			a.routines = make(map[routineName]Privileges)
		}
		a.routines[routineName{r.Kind, strings.ToLower(r.DB), strings.ToLower(r.Name)}] |= r.Privileges
	}
}

// Routine are the privileges on a procedure or function, those on its database included.
func (a *Access) Routine(kind, db, name string) Privileges {
	db = strings.ToLower(db)
	return a.Database(db) | a.routines[routineName{kind, db, strings.ToLower(name)}]
}

// usesRoutine reports whether there is a privilege on a routine of a database.
func (a *Access) usesRoutine(db string) bool {
	for name := range a.routines {
		if strings.EqualFold(name.db, db) {
			return true
		}
	}
	return false
}
