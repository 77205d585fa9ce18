package sampler

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/connections"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/observe/history"
)

// holder is a session of any gateway.
type holder struct {
	history.Holder
	startTS uint64
	since   time.Time // see connections.Session
}

// began approximates since when the session holds its locks.
func (h holder) began() time.Time {
	if h.startTS != 0 {
		return tso.Time(h.startTS)
	}
	return h.since
}

// remoteAfter is the age of a statement from which other gateways are asked about its blocker. Most lock waits end sooner.
const remoteAfter = 50 * time.Millisecond

// findBlockers returns the blockers of the sessions that wait for locks, by their index.
func (s *Sampler) findBlockers(ctx context.Context, running []connections.Session, now time.Time) map[int]history.Blocker {
	var forRows, forTables []int
	for i, ses := range running {
		if ses.State == waits.RowLock && ses.Lock.Holder != 0 {
			forRows = append(forRows, i)
		} else if ses.State == waits.MetadataLock {
			forTables = append(forTables, i)
		}
	}
	if len(forRows)+len(forTables) == 0 {
		return nil
	}
	local := s.Connections.Sessions(false)
	found := make(map[int]history.Blocker)
	s.findRowBlockers(ctx, running, forRows, local, now, found)
	if len(forTables) > 0 {
		s.findTableBlockers(ctx, running, forTables, local, now, found)
	}
	return found
}

func (s *Sampler) findRowBlockers(
	ctx context.Context, running []connections.Session, waiters []int, local []connections.Session, now time.Time,
	found map[int]history.Blocker,
) {
	byTxn := make(map[uint64]*connections.Session)
	for i := range local {
		byTxn[local[i].StartTS] = &local[i]
	}
	var keys [][]byte
	var elsewhere []uint64
	for _, i := range waiters {
		lock := running[i].Lock
		if keys = append(keys, lock.Key); byTxn[lock.Holder] == nil && now.Sub(running[i].Since) >= remoteAfter {
			elsewhere = append(elsewhere, lock.Holder)
		}
	}
	remote := s.remoteTransactions(ctx, elsewhere, now)
	named := slices.ContainsFunc(elsewhere, func(ts uint64) bool { return remote[ts].Connection != 0 })
	statements := s.remoteLockStatements(ctx, named, now)
	ctx, cancel := withTimeout(ctx)
	defer cancel()
	locks, err := infoschema.DescribeLocks(ctx, s.Client, s.Catalog.Current(), keys)
	if err != nil {
		s.Log.Debug("cannot read the keys of locked rows", "err", err)
	}
	for k, i := range waiters {
		b, txn := locks[k], running[i].Lock.Holder
		if b.Holder = remote[txn]; byTxn[txn] != nil {
			b.Holder = byTxn[txn].AsHolder()
			b.LockStatement = byTxn[txn].LockStatement(keys[k])
		} else if b.Connection != 0 {
			b.LockStatement = statements[waitPair{running[i].StartTS, txn}]
		}
		if s.Redacts() {
			b.Row = ""
		}
		found[i] = b
	}
}

func (s *Sampler) findTableBlockers(
	ctx context.Context, running []connections.Session, waiters []int, local []connections.Session, now time.Time,
	found map[int]history.Blocker,
) {
	byTable, requests := make(map[int64][]catalog.MetadataLock), make(map[uint64][]catalog.MetadataLock)
	for _, l := range s.Catalog.Locks().List() {
		if !l.Granted {
			requests[l.Conn] = append(requests[l.Conn], l)
		}
		if l.Granted || l.Exclusive {
			byTable[l.TableID] = append(byTable[l.TableID], l)
		}
	}
	holders := make(map[uint64]holder)
	for _, ses := range local {
		holders[ses.ID] = holder{ses.AsHolder(), ses.StartTS, ses.Since}
	}
	waitsLong := func(i int) bool { return requests[running[i].ID] != nil && now.Sub(running[i].Since) >= remoteAfter }
	if slices.ContainsFunc(waiters, waitsLong) {
		for _, l := range s.tableLocks.refresh(ctx, now, refreshAfter, s.askTableLocks) {
			byTable[l.TableID], holders[l.Conn] = append(byTable[l.TableID], l.MetadataLock), l.holder
		}
	}
	for _, i := range waiters {
		for _, request := range requests[running[i].ID] {
			if found[i].Connection == 0 {
				found[i] = s.tableBlocker(request, byTable[request.TableID], holders)
			}
		}
	}
}

// tableBlocker returns the oldest session that is in the way of a request. locks are those of its table.
func (s *Sampler) tableBlocker(
	request catalog.MetadataLock, locks []catalog.MetadataLock, holders map[uint64]holder,
) history.Blocker {
	var b history.Blocker
	var candidates []holder
	add := func(conn uint64) {
		if conn != 0 && conn != request.Conn {
			candidates = append(candidates, cmp.Or(holders[conn], holder{Holder: history.Holder{Connection: conn}, since: s.Now()}))
		}
	}
	if t := s.Catalog.ByID(request.TableID); t != nil {
		b.DB, b.Table = t.DB, t.Name
		for _, l := range t.Locks {
			add(l.Conn)
		}
	}
	for _, l := range locks {
		if request.Exclusive && l.Granted || !request.Exclusive && l.Exclusive {
			add(l.Conn)
		}
	}
	if len(candidates) > 0 {
		b.Holder = slices.MinFunc(candidates, func(x, y holder) int { return x.began().Compare(y.began()) }).Holder
	}
	return b
}
