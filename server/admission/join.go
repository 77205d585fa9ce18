package admission

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/pd/claim"
)

const (
	// addressWait is how long a store waits while another process seems to have its address or its identity: the placement driver may
	// not know yet that that process is dead.
	addressWait  = 30 * time.Second
	addressRetry = 200 * time.Millisecond
)

// Join makes the store a member of the cluster. In a new one it makes the first region, unless another store is faster. Raft must
// not start before Join has succeeded.
func (m *Member) Join(ctx context.Context, meta *metapb.Store) error {
	bootstrapped, err := m.d.Driver.IsBootstrapped(ctx)
	if err != nil {
		return fmt.Errorf("check whether the cluster is bootstrapped: %w", err)
	}
	if bootstrapped && m.d.Features.Version() < feature.Floor { // fails unless the placement driver has raised the version
		if err := m.d.Features.Refresh(ctx); err != nil {
			return err
		}
	}
	if !bootstrapped && !m.hasServed() || m.replicas.Bootstrapped() != nil {
		if err := m.bootstrap(ctx, meta); err != nil {
			return fmt.Errorf("bootstrap the cluster: %w", err)
		}
	}
	if err := m.register(ctx, meta); err != nil {
		return err
	}
	if err := m.d.Features.Refresh(ctx); err != nil { // a new cluster has no version before its first store
		return err
	}
	m.recordVersion()
	return nil
}

// register has the placement driver admit the store.
func (m *Member) register(ctx context.Context, meta *metapb.Store) error {
	if err := m.awaitAdmission(ctx, meta); err != nil {
		return m.refusal(err)
	}
	ts, err := m.d.Driver.TS(ctx)
	for err != nil && m.d.Sleep(ctx, addressRetry) == nil { // the placement drivers may be electing a leader
		ts, err = m.d.Driver.TS(ctx)
	}
	var first claim.Claim
	if !m.ident.AcceptOld {
		first.From = new(m.directory.Claim().Stamp)
	}
	if err == nil {
		err = m.directory.Begin(ts, m.ident.AcceptOld)
	}
	if err == nil {
		err = m.sendClaim(ctx, first)
	}
	if err != nil {
		return m.refusal(err)
	}
	m.meta = meta
	if !m.ident.AcceptOld {
		return nil
	}
	m.ident.AcceptOld = false
	return m.ident.save(m.d.FS, m.d.Dir)
}

// awaitAdmission registers a starting store, for as long as the placement driver makes it wait for other stores.
func (m *Member) awaitAdmission(ctx context.Context, meta *metapb.Store) error {
	c := m.fullClaim()
	c.Starting, c.AcceptOld, c.Embedded, c.CanWait = true, m.ident.AcceptOld, m.d.Embedded, m.d.Waiting != nil
	for last := ""; ; {
		err := m.putStore(ctx, meta, c)
		what, held := pdclient.IsHeldBack(err)
		if !held {
			return err
		}
		if what != last {
			m.log.Warn("the store waits before it starts", "for", what)
			m.d.Waiting(what)
		}
		if last = what; m.d.Sleep(ctx, addressRetry) != nil {
			return errors.Join(err, ctx.Err())
		}
	}
}

// fullClaim returns a claim with an inventory and with what the store knows of the others.
func (m *Member) fullClaim() claim.Claim {
	c := m.directory.FullClaim()
	c.Peers, c.ClusterVersion = m.witness.Knowledge().Peers, m.d.Features.Version()
	return c
}

func (m *Member) putStore(ctx context.Context, meta *metapb.Store, c claim.Claim) error {
	for since, logged := m.d.Now(), false; ; logged = true {
		err := m.d.Driver.Admit(ctx, meta, c)
		if !pdclient.IsDuplicatedAddress(err) || m.d.Now().Sub(since) > addressWait {
			return err
		}
		if !logged {
			m.log.Info("waiting for another process to give up the address or the identity of the store", "err", err)
			if c.Starting && m.d.Waiting != nil {
				m.d.Waiting(fmt.Sprintf("another process to stop, at most %v: %v", addressWait, err))
			}
		}
		if m.d.Sleep(ctx, addressRetry) != nil {
			return err
		}
	}
}
