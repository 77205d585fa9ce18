package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/storage/kvclient"
)

// accountCache holds the users and roles of the cluster. Account changes increment the schema version, so a statement that changes
// an account returns only when all gateways have loaded it. Before the first such statement nothing is stored and only root exists.
//
// Readers load current without a lock. mu serializes the writers of current.
type accountCache struct {
	store        Store
	rootPassword string // of root while no account is stored

	mu      sync.Mutex // held while the accounts are read from the cluster
	current atomic.Pointer[account.Set]
}

// Accounts returns the current users and roles.
func (a *accountCache) Accounts() *account.Set { return a.current.Load() }

// loadAccounts reads the accounts if their version has changed. It runs before the schema that was read with them is published.
func (a *accountCache) loadAccounts(ctx context.Context) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	txn, err := a.store.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	version, err := getInt(ctx, txn, accountsVersionKey)
	old := a.current.Load()
	if err != nil || old != nil && old.Version == version {
		return err
	}
	if version == 0 {
		a.current.Store(a.initialAccounts())
		return nil
	}
	set, err := patchAccounts(ctx, txn, old, version)
	if errors.Is(err, errNeedsFullLoad) {
		var list []*account.Account
		err = scanJSON(ctx, txn, accountPrefix, func(u *account.Account) { list = append(list, u) })
		set = account.NewSet(version, list)
	}
	if err == nil {
		a.current.Store(set)
	}
	return err
}

// loadIfChanged loads the accounts unless txn sees the version that is cached.
func (a *accountCache) loadIfChanged(ctx context.Context, txn Txn) error {
	version, err := getInt(ctx, txn, accountsVersionKey)
	if old := a.current.Load(); err != nil || old != nil && old.Version == version {
		return err
	}
	return a.loadAccounts(ctx)
}

// patchAccounts derives the accounts that txn sees from old, which may be nil. It returns errNeedsFullLoad if it cannot.
func patchAccounts(ctx context.Context, txn Txn, old *account.Set, version int64) (*account.Set, error) {
	if old == nil {
		return nil, errNeedsFullLoad
	}
	written, err := changedAccountKeys(ctx, txn, old.Version, version)
	if err != nil {
		return nil, err
	}
	if written == nil {
		return nil, errNeedsFullLoad
	}
	keys := slices.DeleteFunc(written.sorted(), func(key []byte) bool { return diffKindOf(key) != accountPrefix })
	list, err := getRecords[account.Account](ctx, txn, keys)
	if err != nil {
		return nil, err
	}
	changed := make(map[account.Name]*account.Account, len(keys))
	for i, key := range keys {
		name := strings.Split(string(key[len(accountPrefix):]), "\x00")
		if len(name) != 2 || !utf8.Valid(key) { // the key does not give the name that the record has
			return nil, errNeedsFullLoad
		}
		changed[account.Name{User: name[0], Host: name[1]}] = list[i]
	}
	return old.With(version, changed), nil
}

// RootIsOpen reports whether every user of the machine can log in as root. It reads only the accounts of that name.
func RootIsOpen(ctx context.Context, store Store) (bool, error) {
	txn, err := store.Begin(ctx)
	if err != nil {
		return false, err
	}
	defer txn.Rollback()
	version, err := getInt(ctx, txn, accountsVersionKey)
	if err != nil || version == 0 {
		return err == nil, err
	}
	var roots []*account.Account
	keys := kvclient.KeyRange{Start: accountKey(account.Name{User: account.RootUser})}
	keys.End = []byte(accountPrefix + account.RootUser + "\x01")
	err = kvutil.Each(txn.Scan(ctx, keys, false), func(key, val []byte) error {
		a := new(account.Account)
		roots = append(roots, a)
		return recordError(key, json.Unmarshal(val, a))
	})
	if err != nil {
		return false, err
	}
	return account.NewSet(version, roots).OpenRoot("127.0.0.1") != nil, nil
}

// initialAccounts returns the accounts of a cluster that has not stored any: root only.
func (a *accountCache) initialAccounts() *account.Set {
	return account.NewSet(0, []*account.Account{account.Root(a.rootPassword)})
}

// ChangeAccounts runs fn on a draft of the accounts and stores the changes. fn may run more than once. It may also fill in the
// statement for the binary log.
func (c *Catalog) ChangeAccounts(
	ctx context.Context, about *account.Context, fn func(*account.Draft) error,
) ([]account.Warning, error) {
	var (
		draft   *account.Draft
		version int64
	)
	err := c.change(ctx, nil, func(e *edit) error {
		if err := c.loadAccounts(ctx); err != nil {
			return err
		}
		set := c.Accounts()
		stored, err := getInt(ctx, e.txn, accountsVersionKey)
		if err != nil {
			return err
		}
		if stored != set.Version {
			return errStale
		}
		draft, version = set.Edit(about), e.next.Version+1
		if err := fn(draft); err != nil {
			return err
		}
		return e.storeAccounts(set, draft.Changed(), version)
	})
	if err != nil {
		return nil, err
	}
	c.publishAccounts(draft.Set(version))
	return draft.Warnings, nil
}

// publishAccounts makes accounts that this gateway has just stored current, unless it has already loaded newer ones.
func (a *accountCache) publishAccounts(s *account.Set) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s.Version > a.current.Load().Version {
		a.current.Store(s)
	}
}

// storeAccounts writes the changed accounts. The first change also writes root, which has no record until then.
func (e *edit) storeAccounts(set *account.Set, changed map[account.Name]*account.Account, version int64) error {
	if e.oldAccounts = set.Version; set.Version == 0 {
		for _, a := range set.List() {
			if err := kvutil.SetJSON(e.txn, accountKey(a.Name), a); err != nil {
				return err
			}
		}
	}
	for name, a := range changed {
		err := e.txn.Delete(accountKey(name))
		if a != nil {
			err = kvutil.SetJSON(e.txn, accountKey(name), a)
		}
		if err := errors.Join(err, e.txn.Delete(failuresKey(name))); err != nil {
			return err
		}
	}
	return kvutil.SetJSON(e.txn, accountsVersionKey, version)
}

// CountLogin applies change to the failed-login record of an account and returns the result. All gateways share the record. Any
// change to the account resets it.
func (a *accountCache) CountLogin(
	ctx context.Context, name account.Name, change func(*account.Failures),
) (f account.Failures, err error) {
	key := failuresKey(name)
	for {
		f = account.Failures{}
		err = inTxn(ctx, a.store, func(txn Txn) error {
			val, err := txn.Get(ctx, key)
			if err != nil {
				return err
			}
			if val != nil {
				if err := json.Unmarshal(val, &f); err != nil {
					return err
				}
			}
			before := f
			if change(&f); f == before {
				return nil
			}
			return kvutil.SetJSON(txn, key, f)
		})
		if err == nil || !kvutil.IsRace(err) || ctx.Err() != nil {
			return f, err
		}
	}
}
