package mvcc

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"github.com/scree-db/scree/storage"
)

// longValues loads values from CFDefault. The iterator opens with the first one and stays: a scan asks in key order,
// where seeks are short.
type longValues struct {
	snap storage.Snapshot
	opts storage.IterOptions // bounds
	it   storage.Iterator
	key  []byte
	buf  []byte // the result of the last delta
}

func longValueTS(startTS uint64, delta Delta) uint64 {
	if delta != nil {
		return delta.BaseTS()
	}
	return startTS
}

// load returns the long value of a record, valid until the next call.
func (l *longValues) load(encoded []byte, startTS uint64, delta Delta) ([]byte, error) {
	v, err := l.whole(encoded, longValueTS(startTS, delta))
	if err != nil || delta == nil {
		return v, err
	}
	l.buf, err = delta.Apply(l.buf[:0], v)
	return l.buf, err
}

// whole returns the value written at startTS, valid until the next call.
func (l *longValues) whole(encoded []byte, startTS uint64) ([]byte, error) {
	if l.it == nil {
		l.opts.CF = storage.CFDefault
		it, err := l.snap.NewIterator(l.opts)
		if err != nil {
			return nil, err
		}
		l.it = it
	}
	l.key = AppendVersion(l.key[:0], encoded, startTS)
	if !l.it.SeekGE(l.key) || !bytes.Equal(l.it.Key(), l.key) {
		return nil, cmp.Or(l.it.Error(), errNoValue(encoded, startTS))
	}
	v := l.it.Value()
	return v, l.it.Error()
}

// errNoValue is the error for a record whose long value is missing. It names the key as clients know it.
func errNoValue(encoded []byte, startTS uint64) error {
	key, err := DecodeKey(nil, encoded)
	if err != nil {
		return err
	}
	return fmt.Errorf("%w: key %x is unreadable: the value of transaction %d is missing; overwrite or delete the key",
		ErrCorrupt, key, startTS)
}

func (l *longValues) close() error {
	if l.it == nil {
		return nil
	}
	return l.it.Close()
}

// longValuesOf is for the values of one key. Unlike Snapshot.Get, it does not copy them.
func longValuesOf(snap storage.Snapshot, encoded []byte) longValues {
	return longValues{snap: snap, opts: storage.IterOptions{Lower: encoded, Upper: append(VersionKey(encoded, 0), 0), Prefix: true}}
}

// loadValue reads one long value; the slice is the caller's.
func loadValue(snap storage.Snapshot, encoded []byte, startTS uint64, delta Delta) ([]byte, error) {
	if delta != nil {
		l := longValuesOf(snap, encoded)
		v, err := l.load(encoded, startTS, delta)
		return v, errors.Join(err, l.close())
	}
	v, err := snap.Get(storage.CFDefault, VersionKey(encoded, startTS))
	if err == nil && v == nil {
		err = errNoValue(encoded, startTS)
	}
	return v, err
}
