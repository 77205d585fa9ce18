package dml

import (
	"bytes"
	"maps"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/exec/fulltext"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// fulltextIndex is a FULLTEXT index compiled for writing. It has one entry, a posting, for each distinct word of a row.
type fulltextIndex struct {
	*schema.FulltextIndex
	tokens   *fulltext.Tokenizer
	postings *target // the index modeled as a table with one row per posting
}

func newFulltextIndex(env *Env, t *schema.Table, ix *schema.FulltextIndex) (*fulltextIndex, error) {
	tokens, err := fulltext.NewTokenizer(ix.Collate(t), ix.Parser)
	if err != nil {
		return nil, err
	}
	postings, err := newTarget(env, t.Postings(ix))
	return &fulltextIndex{ix, tokens, postings}, err
}

// appendInverted returns the entries of r in the FULLTEXT and multi-valued indexes, in key order.
func (tg *target) appendInverted(r []datum.Datum, handle []byte) ([]Entry, error) {
	list, err := tg.appendPostings(nil, r, handle)
	if err != nil || len(tg.arrays) == 0 {
		return list, err
	}
	return tg.appendElements(list, r, handle)
}

// appendPostings appends the entries of r in all FULLTEXT indexes to list. The entries of each index are in key order.
func (tg *target) appendPostings(list []Entry, r []datum.Datum, handle []byte) ([]Entry, error) {
	for _, ix := range tg.inverted {
		counts := make(map[string]int)
		for _, col := range ix.Columns {
			if !r[col].IsNull() {
				ix.tokens.Words(counts, r[col].Bytes())
			}
		}
		posting := make([]datum.Datum, 0, len(tg.handles)+2)
		for _, col := range tg.handles {
			posting = append(posting, r[col])
		}
		posting = append(posting, datum.Datum{}, datum.Datum{})
		for _, word := range slices.Sorted(maps.Keys(counts)) {
			posting[len(tg.handles)] = datum.NewString(word)
			posting[len(tg.handles)+1] = datum.NewInt64(int64(counts[word]))
			e, err := ix.postings.indexEntry(ix.postings.indexes[0], posting, handle)
			if err != nil {
				return nil, err
			}
			list = append(list, e)
		}
	}
	return list, nil
}

// replacePostings deletes the postings that an updated row no longer has, and writes the new and changed ones.
func (tg *target) replacePostings(old, now []Entry) error {
	before := make(map[string][]byte, len(old))
	for _, x := range old {
		before[string(x.Key)] = x.Value
	}
	for _, x := range now {
		val, had := before[string(x.Key)]
		delete(before, string(x.Key))
		if had && bytes.Equal(val, x.Value) { // a unique entry has the row's handle in its value
			continue
		}
		if err := tg.env.Txn.Set(x.Key, x.Value); err != nil {
			return err
		}
	}
	for _, x := range old {
		if _, gone := before[string(x.Key)]; gone {
			if err := tg.env.Txn.Delete(x.Key); err != nil {
				return err
			}
		}
	}
	return nil
}

func (tg *target) deletePostings(list []Entry) error {
	for _, x := range list {
		if err := tg.env.Txn.Delete(x.Key); err != nil {
			return err
		}
	}
	return nil
}
