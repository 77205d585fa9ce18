package authz

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
)

// Range is the key range [Start, End). An empty End means no upper bound.
type Range struct{ Start, End []byte }

// keySet holds ranges of transactional keys and of raw keys, which are separate namespaces. After merge, the ranges in each list
// are sorted, disjoint and not adjacent.
type keySet struct{ txn, raw []Range }

// rights holds the keys that a client may read and the keys that it may write.
type rights struct{ read, write keySet }

// grants holds a client's rights as configured. Keyspace names are resolved on first use, because the keyspaces of a new cluster do
// not exist yet when the configuration is read.
//
// It is safe for concurrent use. read and write are immutable, and so is a value once it is stored in resolved. Concurrent first
// uses may each compute that value.
type grants struct {
	read, write []grant
	resolved    atomic.Pointer[rights]
}

// grant is an entry of Client.Read or Client.Write.
type grant struct {
	keyspace string // if set, keys is relative to this keyspace
	txn, raw bool
	keys     Range
}

func parseGrants(read, write []string) (*grants, error) {
	g := new(grants)
	for list, texts := range map[*[]grant][]string{&g.read: read, &g.write: write} {
		for _, text := range texts {
			one, err := parseKeys(text)
			if err != nil {
				return nil, err
			}
			*list = append(*list, one)
		}
	}
	return g, nil
}

// parseKeys parses a grant in one of these forms:
//
//	"*"                      all keys
//	keyspace:NAME[/KEYS]     the raw and transactional keys of a keyspace
//	raw:KEYS, txn:KEYS       raw keys, or transactional keys
//
// KEYS is a prefix or START..END. A key is written with Go string escapes, or as "hex:" followed by hexadecimal digits.
func parseKeys(text string) (g grant, err error) {
	if text == "*" {
		return grant{txn: true, raw: true}, nil
	}
	kind, keys, ok := strings.Cut(text, ":")
	switch {
	case kind == "raw":
		g.raw = true
	case kind == "txn":
		g.txn = true
	case kind == "keyspace":
		g.txn, g.raw = true, true
		if g.keyspace, keys, _ = strings.Cut(keys, "/"); g.keyspace == "" {
			ok = false
		}
	default:
		ok = false
	}
	if !ok {
		return g, fmt.Errorf("unknown keys %q: want *, keyspace:NAME, raw:PREFIX or txn:PREFIX", text)
	}
	if g.keys, err = parseRange(keys); err != nil {
		return g, fmt.Errorf("keys %q: %w", text, err)
	}
	return g, nil
}

func parseRange(text string) (r Range, err error) {
	start, end, two := strings.Cut(text, "..")
	if r.Start, err = parseKey(start); err != nil {
		return r, err
	}
	if !two {
		r.End = prefixEnd(r.Start)
		return r, nil
	}
	if r.End, err = parseKey(end); err == nil && (len(r.End) == 0 || bytes.Compare(r.Start, r.End) >= 0) {
		err = errors.New("end key must be greater than start key")
	}
	return r, err
}

func parseKey(text string) ([]byte, error) {
	if digits, ok := strings.CutPrefix(text, "hex:"); ok {
		return hex.DecodeString(digits)
	}
	key, err := strconv.Unquote(`"` + text + `"`)
	return []byte(key), err
}

// prefixEnd returns the smallest key that is greater than all keys with the prefix, or nil if there is none.
func prefixEnd(prefix []byte) []byte {
	end := bytes.TrimRight(prefix, "\xff")
	if len(end) == 0 {
		return nil
	}
	end = bytes.Clone(end)
	end[len(end)-1]++
	return end
}

// The mode byte is the first byte of a keyspace's keys. The three-byte keyspace ID follows it.
const (
	rawMode = 'r'
	txnMode = 'x'
)

// resolve returns the rights, looking up their keyspaces on the first successful call.
func (g *grants) resolve(ctx context.Context, find FindKeyspace) (*rights, error) {
	if r := g.resolved.Load(); r != nil {
		return r, nil
	}
	r := new(rights)
	for _, one := range slices.Concat(g.read, g.write) {
		if err := r.read.add(ctx, one, find); err != nil {
			return nil, err
		}
	}
	for _, one := range g.write {
		if err := r.write.add(ctx, one, find); err != nil {
			return nil, err
		}
	}
	r.read.merge()
	r.write.merge()
	g.resolved.Store(r)
	return r, nil
}

func (s *keySet) add(ctx context.Context, g grant, find FindKeyspace) error {
	txn, raw := g.keys, g.keys
	if g.keyspace != "" {
		if find == nil {
			return errors.New("keyspaces are not available on this server")
		}
		id, err := find(ctx, g.keyspace)
		if err != nil {
			return err
		}
		txn, raw = g.keys.within(txnMode, id), g.keys.within(rawMode, id)
	}
	if g.txn {
		s.txn = append(s.txn, txn)
	}
	if g.raw {
		s.raw = append(s.raw, raw)
	}
	return nil
}

// within returns r prefixed with a keyspace's mode and ID.
func (r Range) within(mode byte, id uint32) Range {
	prefix := []byte{mode, byte(id >> 16), byte(id >> 8), byte(id)}
	end := prefixEnd(prefix)
	if len(r.End) > 0 {
		end = slices.Concat(prefix, r.End)
	}
	return Range{slices.Concat(prefix, r.Start), end}
}

// merge sorts the ranges and joins those that overlap or are adjacent.
func (s *keySet) merge() {
	for _, list := range []*[]Range{&s.txn, &s.raw} {
		slices.SortFunc(*list, func(a, b Range) int { return bytes.Compare(a.Start, b.Start) })
		var out []Range
		for _, r := range *list {
			last := len(out) - 1
			switch {
			case last < 0 || len(out[last].End) > 0 && bytes.Compare(out[last].End, r.Start) < 0:
				out = append(out, r)
			case len(out[last].End) > 0 && (len(r.End) == 0 || bytes.Compare(r.End, out[last].End) > 0):
				out[last].End = r.End
			}
		}
		*list = out
	}
}
