package admission

import (
	"context"
	"fmt"
	"time"

	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/pd/claim"
)

const (
	// StepEvery is how often Step is to be called, and so how often a store writes a stamp while its raft log changes.
	StepEvery = time.Second
	// reportEvery is how often a stamp that has not changed is reported.
	reportEvery   = 10 * time.Second
	reportTimeout = 5 * time.Second
)

// RequestFullClaim has the next Step send a full claim, for a placement driver that may have an older state. It does not block.
func (m *Member) RequestFullClaim() {
	m.fullClaimDue.Store(true)
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// Wake signals that Step should be called before StepEvery has passed.
func (m *Member) Wake() <-chan struct{} { return m.wake }

// Step writes and reports a stamp if one is due. logChanges is raftlog.Log.Changes, and safePoint the store's GC safe point.
// It returns an error only if the store must stop serving, see Refused; a later Step repeats what has failed. It may hang with the
// disk.
func (m *Member) Step(ctx context.Context, logChanges, safePoint uint64) error {
	full := m.fullClaimDue.Swap(false)
	if err := m.checkPeers(); err != nil {
		return m.refusal(err)
	}
	m.recordVersion()
	if logChanges != m.stamped && !full {
		if err := m.directory.Advance(m.d.Driver.LatestTS(), safePoint); err != nil {
			m.log.Warn("cannot stamp the directory", "err", err)
		}
		m.stamped, m.reported = logChanges, time.Time{}
	}
	if !full && m.d.Now().Sub(m.reported) < reportEvery {
		return nil
	}
	err := m.reportStamp(ctx, full)
	if refusal := m.Refused(err); refusal != nil {
		return refusal
	}
	if m.reported = m.d.Now(); err != nil {
		m.fullClaimDue.Store(true)
		m.log.Debug("cannot report the directory's stamp; retrying", "err", err)
	}
	return nil
}

// reportStamp sends a claim, and registers the store again if the placement driver does not know it.
func (m *Member) reportStamp(ctx context.Context, full bool) error {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	c := m.directory.Claim()
	if full {
		c = m.fullClaim()
	}
	if err := m.sendClaim(ctx, c); !pdclient.IsUnknownStore(err) {
		return err
	}
	m.log.Warn("the placement driver does not know this store; registering again")
	if err := m.putStore(ctx, m.meta, m.fullClaim()); err != nil {
		return err
	}
	m.replicas.ReportRegions()
	return m.sendClaim(ctx, c)
}

// ReportComplete reports, before an unsafe recovery, that the store's replicas have every commit up to a timestamp.
func (m *Member) ReportComplete(ctx context.Context, ts uint64) error {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	return m.sendClaim(ctx, claim.Claim{Complete: &ts})
}

// sendClaim reports a claim with the latest stamp. Reports are sequential, so that an older stamp always means an older directory.
func (m *Member) sendClaim(ctx context.Context, c claim.Claim) error {
	m.claiming.Lock()
	defer m.claiming.Unlock()
	c.Stamp = m.directory.Claim().Stamp
	c.Stamp.Time = max(c.Stamp.Time, m.d.Driver.LatestTS())
	peers, err := m.d.Driver.ReportClaim(ctx, m.ident.StoreID, c)
	if err != nil {
		return err
	}
	m.witness.Learn(peers)
	m.saveKnowledge()
	return nil
}

// checkPeers asks restarted stores for their history, which they do not send if they share no leader with this one. It returns an
// error if another store has found this one's directory to be an older copy.
func (m *Member) checkPeers() error {
	if by := m.witness.ExposedBy(); by != 0 {
		return fmt.Errorf("store %d %w", by, errLaterState)
	}
	for _, id := range m.witness.Unchecked() {
		m.replicas.SendHeader(id)
	}
	m.claiming.Lock()
	defer m.claiming.Unlock()
	m.saveKnowledge()
	return nil
}

// saveKnowledge updates the file PEERS. The caller holds claiming.
func (m *Member) saveKnowledge() {
	if err := m.others.update(m.witness.Knowledge(), m.d.Now()); err != nil { // a full disk must not keep the store from starting
		m.log.Warn("cannot record the stamps of other stores", "err", err)
	}
}
