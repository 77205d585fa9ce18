package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// accounts are the users and roles of the cluster. They are a part of what the schema's version stands for: a statement that changes them
// returns when all gateways know. Before the first such statement nothing is stored, and there is the user root alone.
type accounts struct {
	mu      sync.Mutex // held by readers of the cluster
	current atomic.Pointer[account.Set]
}

// Accounts are the present users and roles.
func (c *Catalog) Accounts() *account.Set { return c.accounts.current.Load() }

// loadAccounts reads the accounts if they have changed. It comes before the schema is published that was read with them.
func (c *Catalog) loadAccounts(ctx context.Context) error {
	a := &c.accounts
	a.mu.Lock()
	defer a.mu.Unlock()
	txn, err := c.store.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	version, err := getInt(ctx, txn, accountsVersionKey)
	if old := a.current.Load(); err != nil || old != nil && old.Version == version {
		return err
	}
	if version == 0 {
		a.current.Store(c.firstAccounts())
		return nil
	}
	var list []*account.Account
	if err := scanJSON(ctx, txn, accountPrefix, func(u *account.Account) { list = append(list, u) }); err != nil {
		return err
	}
	a.current.Store(account.NewSet(version, list))
	return nil
}

// firstAccounts are those of a cluster that has stored none.
func (c *Catalog) firstAccounts() *account.Set {
	return account.NewSet(0, []*account.Account{account.Root(c.opts.RootPassword)})
}

// ChangeAccounts runs fn on a draft of the accounts, and stores what it changes. fn may run more than once, and fill in what the binary log gets.
func (c *Catalog) ChangeAccounts(ctx context.Context, about *account.Context, fn func(*account.Draft) error) ([]account.Warning, error) {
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
	c.accounts.publish(draft.Set(version))
	return draft.Warnings, nil
}

// publish puts accounts in force that this gateway has stored, unless it has read newer ones.
func (a *accounts) publish(s *account.Set) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s.Version > a.current.Load().Version {
		a.current.Store(s)
	}
}

// storeAccounts stores what has changed of a set; the first time it stores root, which was there without a record.
func (e *edit) storeAccounts(set *account.Set, changed map[account.Name]*account.Account, version int64) error {
	guard := &schema.Table{ID: schema.UsersGuardID, Name: "users"} // each time, as a flashback may have removed it
	if err := e.storeTable(guard); err != nil {
		return err
	}
	if set.Version == 0 {
		for _, a := range set.List() {
			if err := e.setJSON(accountKey(a.Name), a); err != nil {
				return err
			}
		}
	}
	for name, a := range changed {
		err := e.txn.Delete(accountKey(name))
		if a != nil {
			err = e.setJSON(accountKey(name), a)
		}
		if err := errors.Join(err, e.txn.Delete(failuresKey(name))); err != nil {
			return err
		}
	}
	return e.setJSON(accountsVersionKey, version)
}

// CountLogin changes what is known of an account's failed logins, and returns it. It is one count for all gateways. Every change of the account
// begins it anew.
func (c *Catalog) CountLogin(ctx context.Context, name account.Name, change func(*account.Failures)) (f account.Failures, err error) {
	key := failuresKey(name)
	for {
		f = account.Failures{}
		err = c.inTxn(ctx, func(txn Txn) error {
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
			return setJSON(txn, key, f)
		})
		if err == nil || !isRace(err) || ctx.Err() != nil {
			return f, err
		}
	}
}
