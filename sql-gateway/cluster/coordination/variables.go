package coordination

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/semaphore"

	"github.com/scree-db/scree/internal/clock"
)

// Variable is the stored value of a global variable.
type Variable struct {
	Value string
	// Revision grows with every assignment, also of the same value. It falls if the placement driver returns to an older state.
	Revision int64
}

// follower hands the stored variables to a gateway.
type follower struct {
	// reading is held from a read until it is applied. That orders the reads; revisions cannot, because they may fall.
	reading *semaphore.Weighted
	apply   func(map[string]Variable)
	applied map[string]Variable // nil before the first call of apply
}

// FollowVariables calls apply with all stored variables: once before it returns, and after every change until the member is
// closed. Calls do not overlap.
func (m *Member) FollowVariables(ctx context.Context, apply func(map[string]Variable)) error {
	m.variables.apply = apply
	revision, err := m.readVariables(ctx)
	if err != nil {
		return err
	}
	m.o.Lease.BeforeResuming(func(ctx context.Context) error { // such as super_read_only, if it was set during a pause
		_, err := m.readVariables(ctx)
		return err
	})
	m.wg.Go(func() { m.watchVariables(revision) })
	return nil
}

// SetVariables stores variables, in one step. It returns once this gateway follows; the others do so within moments.
func (m *Member) SetVariables(ctx context.Context, values map[string]string) error {
	var ops []clientv3.Op
	for name, value := range values {
		ops = append(ops, clientv3.OpPut(variableKey(name), value))
	}
	return m.changeVariables(ctx, ops)
}

// storeInitialVariables stores Options.InitialVariables, unless a gateway has ever joined or a restore has stored a value. It must
// precede this gateway's registration, so that all gateways find the values, also after a crash in between.
func (m *Member) storeInitialVariables(ctx context.Context) error {
	missing := func(key string) clientv3.Cmp { return clientv3.Compare(clientv3.CreateRevision(key), "=", 0) }
	for name, value := range m.o.InitialVariables {
		key := variableKey(name)
		if _, err := m.etcd.Txn(ctx).If(missing(lastKey), missing(key)).Then(clientv3.OpPut(key, value)).Commit(); err != nil {
			return fmt.Errorf("store the initial value of %s: %w", name, err)
		}
	}
	return nil
}

// ResetVariables deletes stored variables. It returns as SetVariables does.
func (m *Member) ResetVariables(ctx context.Context, names ...string) error {
	var ops []clientv3.Op
	for _, name := range names {
		ops = append(ops, clientv3.OpDelete(variableKey(name)))
	}
	return m.changeVariables(ctx, ops)
}

func variableKey(name string) string { return variablePrefix + url.PathEscape(name) }

func (m *Member) changeVariables(ctx context.Context, ops []clientv3.Op) error {
	if _, err := m.etcd.Txn(ctx).Then(ops...).Commit(); err != nil {
		return err
	}
	_, err := m.readVariables(ctx)
	return err
}

// readVariables applies what is stored, if it has changed, and returns its revision.
func (m *Member) readVariables(ctx context.Context) (revision int64, err error) {
	f := &m.variables
	if err := f.reading.Acquire(ctx, 1); err != nil {
		return 0, err
	}
	defer f.reading.Release(1)
	resp, err := m.etcd.Get(ctx, variablePrefix, clientv3.WithPrefix())
	if err != nil {
		return 0, err
	}
	vars := make(map[string]Variable, len(resp.Kvs))
	for _, kv := range resp.Kvs {
		name, err := url.PathUnescape(strings.TrimPrefix(string(kv.Key), variablePrefix))
		if err == nil { // else it is not a variable of ours
			vars[name] = Variable{string(kv.Value), kv.ModRevision}
		}
	}
	if f.applied == nil || !maps.Equal(f.applied, vars) {
		f.applied = vars
		f.apply(vars)
	}
	return resp.Header.Revision, nil
}

// pollEvery is how often the variables are read although no change was announced.
const pollEvery = 2 * time.Second

// watchVariables reads the variables again after each change since revision, until the member is closed.
func (m *Member) watchVariables(revision int64) {
	for {
		m.watchFrom(revision)
		if clock.Sleep(m.ctx, retryEvery) != nil {
			return
		}
		revision = m.rereadVariables()
	}
}

// watchFrom follows the variables until the watch ends or is of no use. A watch survives a restart of the placement driver. If that
// has an older state afterwards, the watch silently waits for a revision of the future, which only polling reveals.
func (m *Member) watchFrom(revision int64) {
	ctx, cancel := context.WithCancel(m.ctx)
	defer cancel()
	changes := m.etcd.Watch(ctx, variablePrefix, clientv3.WithPrefix(), clientv3.WithRev(revision+1))
	poll := clock.NewTicker(pollEvery)
	defer poll.Stop()
	for {
		select {
		case _, open := <-changes:
			if !open {
				return
			}
		case <-poll.C:
		}
		before := revision
		if revision = m.rereadVariables(); revision < before {
			return
		}
	}
}

// rereadVariables is readVariables until it succeeds or the member is closed.
func (m *Member) rereadVariables() (revision int64) {
	for {
		ctx, cancel := context.WithTimeout(m.ctx, requestMax)
		revision, err := m.readVariables(ctx)
		cancel()
		if err == nil || clock.Sleep(m.ctx, retryEvery) != nil {
			return revision
		}
		m.log.Info("cannot read global variables; retrying", "err", err)
	}
}
