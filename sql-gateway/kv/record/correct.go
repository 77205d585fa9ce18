package record

import (
	"bytes"
	"maps"
	"slices"
)

// Pairs iterates over key-value pairs in ascending or descending key order.
type Pairs interface {
	Next() (key, val []byte, ok bool, err error)
	Close()
}

// Correct returns the pairs of base with corrections, by key, applied. A nil value removes a pair; others replace or add one. desc
// is the order of base.
func Correct(base Pairs, corrections map[string][]byte, desc bool) Pairs {
	c := &corrected{Pairs: base, values: corrections, keys: slices.Sorted(maps.Keys(corrections)), desc: desc}
	if desc {
		slices.Reverse(c.keys)
	}
	return c
}

type corrected struct {
	Pairs
	values map[string][]byte
	keys   []string // of the remaining corrections, in scan order
	desc   bool

	key, val      []byte // the next pair of Pairs, if peeked
	peeked, ended bool
}

// Next implements Pairs.
func (c *corrected) Next() (key, val []byte, ok bool, err error) {
	for {
		if !c.peeked && !c.ended {
			if c.key, c.val, c.peeked, err = c.Pairs.Next(); err != nil {
				return nil, nil, false, err
			}
			c.ended = !c.peeked
		}
		if len(c.keys) == 0 || c.peeked && c.precedes(c.key, []byte(c.keys[0])) {
			ok, c.peeked = c.peeked, false
			return c.key, c.val, ok, nil
		}
		next := c.keys[0]
		c.keys, c.peeked = c.keys[1:], c.peeked && string(c.key) != next
		if val := c.values[next]; val != nil {
			return []byte(next), val, true, nil
		}
	}
}

func (c *corrected) precedes(a, b []byte) bool {
	if c.desc {
		a, b = b, a
	}
	return bytes.Compare(a, b) < 0
}
