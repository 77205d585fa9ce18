package storage

import "bytes"

// MinKey returns the lesser of two keys. An empty key is the least; it does not mean "unbounded".
func MinKey(a, b []byte) []byte {
	if bytes.Compare(a, b) < 0 {
		return a
	}
	return b
}

// MaxKey returns the greater of two keys. An empty key is the least; it does not mean "unbounded".
func MaxKey(a, b []byte) []byte {
	if bytes.Compare(a, b) > 0 {
		return a
	}
	return b
}
