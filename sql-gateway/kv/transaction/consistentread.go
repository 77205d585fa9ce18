package transaction

import (
	"context"
	"errors"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/storage/kvclient"
)

// The scans of a locking read to which no locking clause applies are consistent reads, as in InnoDB: they see the snapshot.
//
// If there is no snapshot yet, the statement takes it. InnoDB does so after it has locked a row, so a subquery sees the commits of
// the row's former holder. A plan may read in any order, so these scans see the attempt's timestamp, and are validated when it has
// its locks. If they are outdated, the next attempt holds those locks already, and begins by taking the snapshot.
//
// An UPDATE or DELETE that keeps no ranges validates its sources in the same way, as InnoDB reads them once it has locked the row.
// So does an INSERT whose query locks rows.

// errEarlySnapshot ends an attempt whose consistent reads have changed before it got its locks. Run retries it.
var errEarlySnapshot = errors.New("the snapshot of a locking read precedes its locks")

// consistentReads is the state of those scans in one attempt.
type consistentReads struct {
	how consistentRead
	// took is set if the attempt has fixed the snapshot.
	took bool
	// The other fields are for validation. ranges has been read at ts, unless there are more than rangesPerBatch.
	ts     uint64
	ranges []kvclient.KeyRange
}

// beginConsistentReads follows the choice of an attempt's timestamp. early is set if the last attempt ended with errEarlySnapshot.
func (s *Statement) beginConsistentReads(ctx context.Context, early bool) (err error) {
	in := s.Txn.situation(s.Purpose)
	in.nested = s.Inner
	switch how := in.consistentRead(s.Sources, s.Query != nil); {
	case !early:
		s.Search.consistent = consistentReads{how: how}
	case how == validatedSources:
		s.Search.consistent = consistentReads{}
	default:
		s.Txn.snap.advance() // under READ COMMITTED, even if the statement has fixed it before its first attempt
		s.Search.consistent = consistentReads{how: heldSnapshot}
		s.Search.consistent.took, err = s.Txn.snap.establish(ctx)
	}
	return err
}

// endConsistentReads follows an attempt. One that has failed gives up the snapshot that it has taken. So does a provisional
// one, unless it has read too many ranges to remember.
func (s *Statement) endConsistentReads(err error) {
	switch c := &s.Search.consistent; {
	case !c.took:
	case err != nil || s.Provisional && s.Txn.readCommitted:
		s.Txn.snap.release()
	case s.Provisional && len(c.ranges) <= rangesPerBatch:
		s.Txn.snap.makeProvisional(c.ranges)
	}
}

// HasConsistentReads reports whether the scans without a locking clause need ConsistentRead instead of Reference.
func (s *Search) HasConsistentReads() bool {
	return s != nil && (s.consistent.how == heldSnapshot || s.consistent.how == validatedSnapshot)
}

// ValidatesSource reports whether the reads of a table in a role need ValidateLater, besides Reference. def may be nil.
func (s *Search) ValidatesSource(def *schema.Table, role logical.Role) bool {
	return s != nil && s.consistent.how == validatedSources && def != nil && !schema.IsTemporary(def.ID) && !role.Target
}

// ConsistentRead precedes a scan of ranges, which must not change. If it returns true, each step of the scan has to run in
// Transaction.InSnapshot.
func (s *Search) ConsistentRead(ctx context.Context, ranges []kvclient.KeyRange) (inSnapshot bool, err error) {
	s.st.Txn.recordAction(unsearchedRead, s.st.Purpose)
	if c := &s.consistent; c.how == heldSnapshot {
		if c.took {
			c.record(ranges)
		}
		return true, nil
	}
	return false, s.ValidateLater(ctx, ranges...)
}

// ValidateLater has ranges that are about to be read checked for changes once the attempt has its locks. They must not change.
func (s *Search) ValidateLater(ctx context.Context, ranges ...kvclient.KeyRange) error {
	c, txn := &s.consistent, s.st.Txn
	if c.ts == 0 {
		if err := txn.snap.ensure(ctx); err != nil {
			return err
		}
		c.ts = txn.ReadTS()
	}
	c.record(ranges)
	return nil
}

func (c *consistentReads) record(ranges []kvclient.KeyRange) {
	if len(c.ranges) <= rangesPerBatch {
		c.ranges = append(c.ranges, ranges...)
	}
}

// InSnapshot calls read with the snapshot as the read timestamp.
func (t *Transaction) InSnapshot(read func()) {
	defer t.snap.resume(t.View())
	t.EndStatement()
	read()
}

// confirmConsistentReads follows the locks of an attempt. A locking read then takes the snapshot, unless a nested query has.
func (s *Search) confirmConsistentReads(ctx context.Context) error {
	if s == nil || s.consistent.ts == 0 {
		return nil
	}
	c, txn := &s.consistent, s.st.Txn
	s.st.SetWaiting(true)
	err := txn.takeDeferredLocks(ctx, s.st.enclosing, s.st.IntentWait)
	if s.st.SetWaiting(false); err != nil {
		return err
	}
	if len(c.ranges) > rangesPerBatch {
		return errEarlySnapshot
	}
	if err := txn.readAt(ctx, newest); err != nil {
		return err
	}
	switch changed, err := txn.ChangedSince(ctx, c.ranges, c.ts); {
	case err != nil:
		return err
	case changed:
		return errEarlySnapshot
	case c.how == validatedSources:
		return nil
	}
	c.took, err = txn.snap.establish(ctx)
	return err
}
