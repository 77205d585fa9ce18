package account

import (
	"cmp"
	"slices"
)

// Set has all accounts as they are at one moment. Immutable.
type Set struct {
	// Version grows with every change.
	Version int64
	byName  map[Name]*Account
	// byUser has the accounts of a user's name, the most specific host first.
	byUser map[string][]*Account
}

// NewSet makes a set.
func NewSet(version int64, accounts []*Account) *Set {
	s := &Set{Version: version, byName: make(map[Name]*Account, len(accounts)), byUser: make(map[string][]*Account)}
	for _, a := range accounts {
		s.byName[a.Name] = a
		s.byUser[a.User] = append(s.byUser[a.User], a)
	}
	for _, list := range s.byUser {
		slices.SortFunc(list, moreSpecific)
	}
	return s
}

func moreSpecific(a, b *Account) int {
	return cmp.Or(cmp.Compare(specificity(b.Host), specificity(a.Host)), cmp.Compare(len(b.Host), len(a.Host)), cmp.Compare(a.Host, b.Host))
}

// Get finds an account by its name, or nil.
func (s *Set) Get(name Name) *Account { return s.byName[name] }

// List lists the accounts by name.
func (s *Set) List() []*Account {
	out := make([]*Account, 0, len(s.byName))
	for _, a := range s.byName {
		out = append(out, a)
	}
	slices.SortFunc(out, func(a, b *Account) int { return compareNames(a.Name, b.Name) })
	return out
}

// Match finds the account of a client: of those whose hosts include its address the most specific one. The account of the empty user is for
// all names, and comes after one with the name and the same hosts.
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

// Definer finds the account whose privileges a definition has: that of the name or, if there is none, the one that its user would log in to. Dumps of
// MySQL say root@localhost where the account is root@%.
func (s *Set) Definer(name Name) *Account {
	if a := s.byName[name]; a != nil {
		return a
	}
	return s.match(name.User, name.Host)
}

func (s *Set) match(user, client string) *Account {
	for _, a := range s.byUser[user] {
		if matchHost(a.Host, client) {
			return a
		}
	}
	return nil
}
