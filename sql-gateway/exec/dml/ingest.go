package dml

import (
	"bytes"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/pairsort"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/storage/kvclient"
)

// SortSpace holds the memory and the temporary files in which keys are sorted before they are ingested.
type SortSpace struct {
	Memory *executor.Memory
	Spill  *spill.Dir
}

// CheckUnique returns an iterator over sorted that fails with a *pairsort.DuplicateError at a unique key that is already stored.
// stored scans the stored keys from a key on, and is nil if there are none. Closing the result leaves sorted open.
func CheckUnique(sorted *pairsort.Iterator, stored func(from []byte) kvclient.Iterator) kvclient.Iterator {
	return &uniqueChecker{sorted: sorted, stored: stored}
}

// uniqueChecker merges sorted pairs with a scan of the stored keys.
type uniqueChecker struct {
	sorted *pairsort.Iterator
	stored func(from []byte) kvclient.Iterator

	scan kvclient.Iterator // opened at the first unique key
	key  []byte            // the current key of scan, nil at its end
}

// Next implements kvclient.Iterator.
func (c *uniqueChecker) Next() (key, val []byte, ok bool, err error) {
	key, val, ok, err = c.sorted.Next()
	if err != nil || !ok || c.stored == nil || !c.sorted.Unique() {
		return key, val, ok, err
	}
	if c.scan == nil {
		c.scan = c.stored(bytes.Clone(key))
		err = c.advance()
	}
	for err == nil && c.key != nil && bytes.Compare(c.key, key) < 0 {
		err = c.advance()
	}
	if err == nil && c.key != nil && bytes.Equal(c.key, key) {
		err = &pairsort.DuplicateError{Key: bytes.Clone(key), Value: bytes.Clone(val)}
	}
	return key, val, err == nil, err
}

func (c *uniqueChecker) advance() error {
	key, _, ok, err := c.scan.Next()
	if c.key = key; !ok {
		c.key = nil
	}
	return err
}

// Close implements kvclient.Iterator. It leaves the sorted pairs open.
func (c *uniqueChecker) Close() {
	if c.scan != nil {
		c.scan.Close()
	}
}
