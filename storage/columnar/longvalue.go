package columnar

import (
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// longValue reads the long value of a lock or write record. It returns nil if the row store lacks it.
func longValue(get func(storage.CF, []byte) ([]byte, error), key []byte, startTS uint64, diff mvcc.Delta) ([]byte, error) {
	if diff == nil {
		return get(storage.CFDefault, mvcc.VersionKey(key, startTS))
	}
	base, err := get(storage.CFDefault, mvcc.VersionKey(key, diff.BaseTS()))
	if base == nil || err != nil {
		return nil, err
	}
	return diff.Apply(nil, base)
}

// appendPatched logs the whole value of a record that has an mvcc.Delta, as if it had been written with the record. If the value
// cannot be had, applying the log fails with errMissingValue.
func (s *Store) appendPatched(log *changeLog, kind recordKind, m *storage.Modify) error {
	key, startTS, diff := deltaOf(kind, m)
	if diff == nil || s.opts.Get == nil {
		return nil
	}
	value, err := longValue(s.opts.Get, key, startTS, diff)
	if value != nil {
		log.append(recordValue, mvcc.VersionKey(key, startTS), value)
	}
	return err
}

// deltaOf returns the mvcc.Delta of a record, or nil. A malformed record has none; applying the log reports it.
func deltaOf(kind recordKind, m *storage.Modify) (key []byte, startTS uint64, diff mvcc.Delta) {
	switch kind {
	case recordLock:
		l, _ := mvcc.ParseLock(m.Value)
		return m.Key, l.StartTS, l.Delta
	case recordWrite, recordIngested:
		w, _ := mvcc.ParseWrite(m.Value)
		key, _, _ = mvcc.SplitVersion(m.Key)
		return key, w.StartTS, w.Delta
	}
	return nil, 0, nil
}
