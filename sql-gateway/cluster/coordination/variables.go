package coordination

import (
	"context"
	"net/url"
	"strings"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/internal/clock"
)

// Variable is the stored value of a global variable.
type Variable struct {
	Value string
	// Revision grows with every assignment, also of the same value.
	Revision int64
}

// follower hands the stored variables to a gateway.
type follower struct {
	mu       sync.Mutex
	apply    func(map[string]Variable)
	revision int64 // as of which apply was called last
}

// FollowVariables calls apply with all stored variables: once before it returns, and after every change until the member is
// closed. Calls do not overlap.
func (m *Member) FollowVariables(ctx context.Context, apply func(map[string]Variable)) error {
	m.variables.apply = apply
	revision, err := m.readVariables(ctx)
	if err != nil {
		return err
	}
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

// readVariables applies what is stored, unless something newer has been applied, and returns its revision.
func (m *Member) readVariables(ctx context.Context) (revision int64, err error) {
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
	f := &m.variables
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.revision < resp.Header.Revision {
		f.revision = resp.Header.Revision
		f.apply(vars)
	}
	return resp.Header.Revision, nil
}

// watchVariables reads the variables again after each change since revision. A watch survives a restart of the placement driver,
// but ends when the revision to go on from was compacted.
func (m *Member) watchVariables(revision int64) {
	for {
		for resp := range m.etcd.Watch(m.ctx, variablePrefix, clientv3.WithPrefix(), clientv3.WithRev(revision+1)) {
			if resp.Err() == nil {
				m.rereadVariables()
			}
		}
		if clock.Sleep(m.ctx, retryEvery) != nil {
			return
		}
		revision = m.rereadVariables()
	}
}

// rereadVariables is readVariables until it succeeds or the member is closed.
func (m *Member) rereadVariables() (revision int64) {
	for {
		ctx, cancel := context.WithTimeout(m.ctx, renewEvery)
		revision, err := m.readVariables(ctx)
		cancel()
		if err == nil || clock.Sleep(m.ctx, retryEvery) != nil {
			return revision
		}
		m.log.Info("cannot read global variables; retrying", "err", err)
	}
}
