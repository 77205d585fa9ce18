package connections

import (
	"bytes"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/storage/kvclient"
)

// lockLog records which statement of a transaction has taken which lock. A session reuses its memory for all its transactions.
//
// The first locks are recorded exactly. Of the others it keeps the hull for each statement and index. Where that is ambiguous or
// incomplete, the statement is unknown.
type lockLog struct {
	// single is set if the transaction has only one statement. Nothing is recorded then.
	single bool
	exact  []loggedLock
	keys   []byte // the bounds of exact
	hulls  []loggedLock
	recent int  // the index of the hull that was extended last
	full   bool // a lock is in neither list
}

// loggedLock is a lock on [start, end), or on the key start if end is empty. A hull includes both its bounds, which are clipped.
type loggedLock struct {
	shape      *history.Shape
	start, end []byte
	shared     bool
}

// The bounds of a lockLog, some 25 KiB in all.
const exactLocksMax, exactBytesMax, hullsMax, hullKeyMax = 128, 8 << 10, 32, 64

func (l *lockLog) reset(single bool) {
	*l = lockLog{single: single, exact: l.exact[:0], keys: l.keys[:0], hulls: l.hulls[:0]}
}

func (l *lockLog) add(shape *history.Shape, r kvclient.KeyRange, shared bool) {
	if len(l.exact) == exactLocksMax || len(l.keys)+len(r.Start)+len(r.End) > exactBytesMax || len(l.hulls) > 0 {
		l.extendHull(shape, r, shared)
		return
	}
	from := len(l.keys)
	l.keys = append(append(l.keys, r.Start...), r.End...)
	l.exact = append(l.exact, loggedLock{shape, l.keys[from : from+len(r.Start)], l.keys[from+len(r.Start):], shared})
}

func clipKey(key []byte) []byte { return key[:min(len(key), hullKeyMax)] }

// indexPrefix returns the part of a key that names its table and index.
func indexPrefix(key []byte) []byte {
	if len(key) >= tablekey.IndexPrefixLen && key[tablekey.RecordPrefixLen-1] == 'i' {
		return key[:tablekey.IndexPrefixLen]
	}
	return key[:min(len(key), tablekey.RecordPrefixLen)]
}

func (l *lockLog) extendHull(shape *history.Shape, r kvclient.KeyRange, shared bool) {
	first, last, index := clipKey(r.Start), clipKey(r.End), indexPrefix(r.Start)
	if len(last) == 0 {
		last = first
	}
	for i := range l.hulls {
		at := (l.recent + i) % len(l.hulls)
		if h := &l.hulls[at]; h.shape.Digest == shape.Digest && h.shared == shared && bytes.HasPrefix(h.start, index) {
			if bytes.Compare(first, h.start) < 0 {
				h.start = append(h.start[:0], first...)
			}
			if bytes.Compare(last, h.end) > 0 {
				h.end = append(h.end[:0], last...)
			}
			l.recent = at
			return
		}
	}
	if len(l.hulls) == hullsMax {
		l.full = true
		return
	}
	l.hulls = append(l.hulls, loggedLock{shape, bytes.Clone(first), bytes.Clone(last), shared})
}

// find returns the first statement that has locked a key exclusively, or else the first that has shared it. It returns nil if that
// is not known.
func (l *lockLog) find(key []byte) *history.Shape {
	var sharer, candidate *history.Shape
	for _, e := range l.exact {
		switch order := bytes.Compare(e.start, key); {
		case order > 0 || order < 0 && bytes.Compare(key, e.end) >= 0:
		case !e.shared:
			return e.shape
		case sharer == nil:
			sharer = e.shape
		}
	}
	if sharer != nil || l.full {
		return sharer
	}
	key = clipKey(key)
	for _, h := range l.hulls {
		if bytes.Compare(h.start, key) <= 0 && bytes.Compare(key, h.end) <= 0 {
			if candidate != nil && candidate.Digest != h.shape.Digest {
				return nil
			}
			candidate = h.shape
		}
	}
	return candidate
}

// ResetLocks implements transaction.LockLog.
func (p *Process) ResetLocks(single bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.locks.reset(single)
}

// Locked implements transaction.LockLog. It attributes the lock to the running statement.
func (p *Process) Locked(r kvclient.KeyRange, shared bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.shape != nil {
		p.locks.add(p.shape, r, shared)
	}
}

// LockStatement returns the statement, without literals, with which the transaction txn of this session has locked a key. It
// returns "" if that is not known.
func (p *Process) LockStatement(txn uint64, key []byte) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	shape := p.shape
	if !p.locks.single {
		shape = p.locks.find(key)
	}
	if shape == nil || p.startTS() != txn {
		return ""
	}
	return history.Clip(shape.Text, statementMax)
}

// LockStatement is Process.LockStatement for the session's transaction.
func (s *Session) LockStatement(key []byte) string { return s.process.LockStatement(s.StartTS, key) }
