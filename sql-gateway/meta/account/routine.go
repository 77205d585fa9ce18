package account

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// OnRoutine is the set of privileges that can be granted on a routine, excluding GrantOption.
const OnRoutine = Execute | AlterRoutine

// RoutineGrant holds privileges on a procedure or function.
type RoutineGrant struct {
	Kind       string     `json:"kind"` // PROCEDURE or FUNCTION
	DB         string     `json:"db"`
	Name       string     `json:"name"`
	Privileges Privileges `json:"privileges"`
	Grantor    string     `json:"grantor,omitempty"`
	Changed    int64      `json:"changed,omitempty"`
}

// routineKinds maps the object types of GRANT to routine kinds. Tables have no entry.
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

func (d *Draft) addRoutineGrant(a *Account, g *Grant) {
	r := a.routine(g.Routine, g.DB, g.Table)
	if r == nil {
		a.Routines = append(a.Routines, RoutineGrant{Kind: g.Routine, DB: g.DB, Name: g.Table})
		r = &a.Routines[len(a.Routines)-1]
	}
	r.Privileges |= g.Privileges
	r.Grantor, r.Changed = d.User.Plain(), d.Now.Unix()
}

func (a *Account) revokeRoutine(g *Grant) error {
	r := a.routine(g.Routine, g.DB, g.Table)
	if r == nil || r.Privileges&g.Privileges == 0 {
		return mysql.NewErr(mysql.ErrNonexistingProcGrant, a.User, a.Host, g.Table)
	}
	r.Privileges &^= g.Privileges
	return nil
}

// normalizeRoutines removes empty routine grants and sorts the rest, procedures first.
func (g *Grants) normalizeRoutines() {
	g.Routines = slices.DeleteFunc(g.Routines, func(r RoutineGrant) bool { return r.Privileges == 0 })
	slices.SortFunc(g.Routines, func(a, b RoutineGrant) int {
		return cmp.Or(strings.Compare(b.Kind, a.Kind), strings.Compare(a.DB, b.DB), strings.Compare(a.Name, b.Name))
	})
}

// OwnRoutine grants an account all privileges on a routine that it has created.
func (d *Draft) OwnRoutine(creator Name, kind, db, name string) error {
	if a := d.edit(creator); a != nil {
		d.addRoutineGrant(a, &Grant{Routine: kind, DB: db, Table: name, Privileges: OnRoutine})
		a.normalize()
	}
	return nil
}

// ForgetRoutine revokes all privileges on a dropped routine from all accounts.
func (d *Draft) ForgetRoutine(kind, db, name string) error {
	granted := func(a *Account) bool { return a.routine(kind, db, name) != nil }
	for _, user := range d.matching(d.set.byName.Values(), granted) {
		a := d.edit(user)
		a.Routines = slices.DeleteFunc(a.Routines, func(r RoutineGrant) bool { return r.is(kind, db, name) })
	}
	return nil
}

// GrantedOn reports whether any account has routine-level privileges on the routine.
func (s *Set) GrantedOn(kind, db, name string) bool {
	for a := range s.byName.Values() {
		if a.routine(kind, db, name) != nil {
			return true
		}
	}
	return false
}

// Routine returns the privileges on a procedure or function, including those on its database.
func (a *Access) Routine(kind, db, name string) Privileges {
	key := routineName{kind, strings.ToLower(db), strings.ToLower(name)}
	p := a.Database(key.db)
	for _, x := range a.indexes {
		p |= x.routines[key]
	}
	return p
}
