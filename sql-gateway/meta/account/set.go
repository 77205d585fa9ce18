package account

import (
	"cmp"
	"iter"
	"slices"
	"sync"

	"github.com/scree-db/scree/internal/hamt"
)

// Set is an immutable snapshot of all accounts.
type Set struct {
	// Version increases with every change.
	Version int64
	byName  hamt.Map[Name, *Account]
	// byUser maps a user name to its accounts, most specific host first.
	byUser hamt.Map[string, []*Account]
	// indexes has an entry for each account with grants below the global level. The index is built at its first use.
	indexes hamt.Map[Name, func() *grantIndex]
	// grantees maps a role to the accounts to which it is granted.
	grantees hamt.Map[Name, hamt.Map[Name, struct{}]]
}

// NewSet returns a set of the given accounts.
func NewSet(version int64, accounts []*Account) *Set {
	s := &Set{Version: version}
	for _, a := range accounts {
		s.put(a.Name, a)
	}
	return s
}

// With returns a new Set with some accounts replaced. A nil value removes an account. It shares the others with s.
func (s *Set) With(version int64, changed map[Name]*Account) *Set {
	out := *s
	out.Version = version
	for name, a := range changed {
		out.put(name, a)
	}
	return &out
}

// put replaces the named account, or removes it if a is nil.
func (s *Set) put(name Name, a *Account) {
	s.updateGrantees(name, s.byName.Get(name), a)
	if a != nil && len(a.Databases)+len(a.Tables)+len(a.Routines) > 0 {
		s.indexes.Set(name, sync.OnceValue(func() *grantIndex { return newGrantIndex(&a.Grants) }))
	} else {
		s.indexes.Delete(name)
	}
	list := slices.DeleteFunc(slices.Clone(s.byUser.Get(name.User)), func(old *Account) bool { return old.Name == name })
	if a == nil {
		s.byName.Delete(name)
	} else {
		s.byName.Set(name, a)
		at, _ := slices.BinarySearchFunc(list, a, moreSpecific)
		list = slices.Insert(list, at, a)
	}
	if len(list) == 0 {
		s.byUser.Delete(name.User)
	} else {
		s.byUser.Set(name.User, list)
	}
}

// updateGrantees records the roles that an account has gained or lost. before and after may be nil.
func (s *Set) updateGrantees(name Name, before, after *Account) {
	had, has := roleSet(before), roleSet(after)
	for role := range has {
		if !had[role] {
			names := s.grantees.Get(role)
			names.Set(name, struct{}{})
			s.grantees.Set(role, names)
		}
	}
	for role := range had {
		if has[role] {
			continue
		}
		names := s.grantees.Get(role)
		if names.Delete(name); names.Len() == 0 {
			s.grantees.Delete(role)
		} else {
			s.grantees.Set(role, names)
		}
	}
}

func roleSet(a *Account) map[Name]bool {
	if a == nil || len(a.Roles) == 0 {
		return nil
	}
	roles := make(map[Name]bool, len(a.Roles))
	for _, r := range a.Roles {
		roles[r.Name] = true
	}
	return roles
}

// granteesOf iterates over the accounts to which a role is granted.
func (s *Set) granteesOf(role Name) iter.Seq[*Account] {
	return func(yield func(*Account) bool) {
		for name := range s.grantees.Get(role).All() {
			if !yield(s.byName.Get(name)) {
				return
			}
		}
	}
}

func moreSpecific(a, b *Account) int {
	return cmp.Or(cmp.Compare(specificity(b.Host), specificity(a.Host)), cmp.Compare(len(b.Host), len(a.Host)),
		cmp.Compare(a.Host, b.Host))
}

// OpenRoot returns the account as which a client logs in with the name root, if it needs no credentials for that; otherwise nil.
func (s *Set) OpenRoot(client string) *Account {
	if a := s.match(RootUser, client); a != nil && a.IsOpen() {
		return a
	}
	return nil
}

// IsOpen reports whether a client needs neither a password nor a certificate to log in.
func (a *Account) IsOpen() bool { return a.Hash == "" && !a.Locked && !a.Require.X509 }

// Get returns the named account, or nil.
func (s *Set) Get(name Name) *Account { return s.byName.Get(name) }

// Contains reports whether an account that was once found under a name still has it. A record without an incarnation may be the
// same account, changed by a gateway that does not know the field.
func (s *Set) Contains(name Name, incarnation int64) bool {
	a := s.byName.Get(name)
	return a != nil && (a.Incarnation == incarnation || a.Incarnation == 0)
}

// All returns all accounts in no particular order.
func (s *Set) All() []*Account {
	return slices.AppendSeq(make([]*Account, 0, s.byName.Len()), s.byName.Values())
}

// List returns all accounts, sorted by name.
func (s *Set) List() []*Account { return Sort(s.All()) }

// Sort sorts accounts by name in place, and returns them.
func Sort(accounts []*Account) []*Account {
	slices.SortFunc(accounts, func(a, b *Account) int { return compareNames(a.Name, b.Name) })
	return accounts
}

// Match returns the account that a client logs in to: the one with the most specific host that matches its address, or nil. The
// anonymous user matches every user name, but loses to a named account whose host is equally specific.
func (s *Set) Match(user, client string) *Account {
	named, anonymous := s.match(user, client), (*Account)(nil)
	if user != "" {
		anonymous = s.match("", client)
	}
	if named == nil || anonymous != nil && specificity(anonymous.Host) > specificity(named.Host) {
		return anonymous
	}
	return named
}

// Definer returns the account for a DEFINER clause: the one with that exact name, or else the one that the user would log in to
// from that host. The fallback is needed because MySQL dumps specify root@localhost where the account is root@%.
func (s *Set) Definer(name Name) *Account {
	if a := s.byName.Get(name); a != nil {
		return a
	}
	return s.match(name.User, name.Host)
}

func (s *Set) match(user, client string) *Account {
	for _, a := range s.byUser.Get(user) {
		if matchHost(a.Host, client) {
			return a
		}
	}
	return nil
}
