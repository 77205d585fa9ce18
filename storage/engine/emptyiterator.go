package engine

import "github.com/scree-db/scree/storage"

// emptyIterator iterates over a column family that is known to be empty.
type emptyIterator struct{}

var _ storage.Iterator = emptyIterator{}

func (emptyIterator) First() bool                             { return false }
func (emptyIterator) Last() bool                              { return false }
func (emptyIterator) SeekGE([]byte) bool                      { return false }
func (emptyIterator) SeekLT([]byte) bool                      { return false }
func (emptyIterator) Next() bool                              { return false }
func (emptyIterator) Prev() bool                              { return false }
func (emptyIterator) Valid() bool                             { return false }
func (emptyIterator) Key() []byte                             { return nil }
func (emptyIterator) Value() []byte                           { return nil }
func (emptyIterator) NextEntry() (key, value []byte, ok bool) { return nil, nil, false }
func (emptyIterator) SetBounds(lower, upper []byte)           {}
func (emptyIterator) Error() error                            { return nil }
func (emptyIterator) Close() error                            { return nil }
