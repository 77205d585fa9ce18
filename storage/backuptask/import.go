package backuptask

import (
	"bytes"
	"context"
	"errors"

	"github.com/scree-db/scree/storage/kvclient"
)

// Import ingests the pairs of a data file at a timestamp, after it has applied the changes that a log has for its key range.
type Import struct {
	File File `json:"file"`
	// Changes describes a data file whose values are those of AppendChange. Either file may have no pairs, and is then not opened.
	Changes File   `json:"changes"`
	TS      uint64 `json:"ts"`
}

// Rule says what becomes of the pairs of an Import up to a key. The job decides that, because it takes the schema to do so.
type Rule struct {
	// End is the first key to which the rule does not apply; empty means none.
	End []byte `json:"end,omitempty"`
	// Skip omits all pairs. Obsolete omits those of the file, but keeps the changes.
	Skip     bool `json:"skip,omitempty"`
	Obsolete bool `json:"obsolete,omitempty"`
	// Prefix replaces as many bytes at the start of each key.
	Prefix []byte `json:"prefix,omitempty"`
	// Counter, if not 0, is the element of Result.Counters that counts the pairs.
	Counter int64 `json:"counter,omitempty"`
}

// The first byte of a change.
const (
	changeDelete = 0
	changePut    = 1
)

// AppendChange appends the encoding of a key's new value, or of its deletion.
func AppendChange(dst, val []byte, deleted bool) []byte {
	if deleted {
		return append(dst, changeDelete)
	}
	return append(append(dst, changePut), val...)
}

func (t *Import) run(ctx context.Context, c *kvclient.Client, job Job) (*Result, error) {
	r := &Result{Counters: make(map[int64]int64)}
	in := c.NewIngestion(ctx, t.TS)
	var prefix, rewritten []byte
	err := t.Visit(ctx, job, func(rule *Rule, key, val []byte) error {
		if !bytes.Equal(rule.Prefix, prefix) { // new prefixes have another order than the old ones
			if err := in.End(nil); err != nil {
				in = nil
				return err
			}
			in, prefix = c.NewIngestion(ctx, t.TS), rule.Prefix
		}
		if len(prefix) > 0 {
			rewritten = append(append(rewritten[:0], prefix...), key[min(len(prefix), len(key)):]...)
			key = rewritten
		}
		if rule.Counter != 0 {
			r.Counters[rule.Counter]++
		}
		r.File.Bytes += int64(len(key) + len(val))
		if r.File.Pairs++; r.File.Pairs%progressPairs == 0 {
			job.Progress(r.File.Pairs, r.File.Bytes)
		}
		return in.Add(key, val)
	})
	if in != nil {
		err = in.End(err)
	}
	return r, err
}

// Visit calls visit for each pair to ingest, in key order and before its prefix is replaced.
func (t *Import) Visit(ctx context.Context, job Job, visit func(rule *Rule, key, val []byte) error) (err error) {
	var file, changes cursor
	defer func() { err = errors.Join(err, file.close(), changes.close()) }()
	if t.File.Pairs != 0 {
		if err := file.start(Open(ctx, job.Location, t.File)); err != nil {
			return err
		}
	}
	if t.Changes.Pairs != 0 {
		in, err := job.Changes()
		if err != nil {
			return err
		}
		if err := changes.start(NewReader(in, t.Changes)); err != nil {
			return err
		}
	}
	var rule *Rule
	return merge(&file, &changes, func(key, val []byte, changed bool) error {
		if rule == nil || len(rule.End) > 0 && bytes.Compare(key, rule.End) >= 0 {
			next, err := job.Rule(key, val)
			if err != nil {
				return err
			}
			rule = &next
		}
		if rule.Skip || rule.Obsolete && !changed {
			return nil
		}
		return visit(rule, key, val)
	})
}

// merge calls emit for the pairs of file that changes does not replace or delete, and for the new values in changes.
func merge(file, changes *cursor, emit func(key, val []byte, changed bool) error) error {
	for file.ok || changes.ok {
		order := -1
		switch {
		case !file.ok:
			order = 1
		case changes.ok:
			order = bytes.Compare(file.key, changes.key)
		}
		var err error
		switch {
		case order < 0:
			err = emit(file.key, file.val, false)
		case len(changes.val) == 0:
			err = changes.r.Damaged(errors.New("empty change"))
		case changes.val[0] == changePut:
			err = emit(changes.key, changes.val[1:], true)
		}
		if err == nil && order <= 0 {
			err = file.advance()
		}
		if err == nil && order >= 0 {
			err = changes.advance()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// cursor stands at a pair of a Reader. The zero value is at the end of an empty file.
type cursor struct {
	r        *Reader
	key, val []byte
	ok       bool
}

// start takes the results of opening a Reader, and moves to its first pair.
func (c *cursor) start(r *Reader, err error) error {
	if err != nil {
		return err
	}
	c.r = r
	return c.advance()
}

func (c *cursor) advance() (err error) {
	c.key, c.val, c.ok, err = c.r.Next()
	return err
}

func (c *cursor) close() error {
	if c.r == nil {
		return nil
	}
	return c.r.Close()
}
