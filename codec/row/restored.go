package row

import (
	"fmt"
	"time"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/value"
)

// AppendRestored adds to the restored data of an index entry whatever cannot be recovered from the sort key of s, and reports
// whether it added anything. It normally adds the string itself. If the key of a binary collation lacks only trailing spaces,
// version 1 stores their count instead.
func (e *Encoder) AppendRestored(id int64, s []byte, coll value.Collator, version1 bool) bool {
	spaces := len(s) - len(value.TrimSpaces(s))
	switch {
	case coll.KeyIsIdentity():
		return false
	case coll.CaseInsensitive() || spaces > 0 && !version1:
		e.AppendBytes(id, s)
	case spaces > 0:
		e.AppendUint64(id, uint64(spaces))
	default:
		return false
	}
	return true
}

// indexColumn reads a column from index entries.
type indexColumn struct {
	id  int64
	out int
	cellDecoder
	// exact indicates that the sort key loses only trailing spaces. Restored data of version 1 holds their count.
	exact bool
	codes *charset.Charset // the character set in which an exact sort key is encoded; nil means UTF-8

	ascending []byte // a buffer for the ascending form of a descending datum
}

func newIndexColumn(c Column, out int, loc *time.Location) (indexColumn, error) {
	ic := indexColumn{id: c.ID, out: out, cellDecoder: newCellDecoder(c.Type, loc)}
	if ic.form != formBytes {
		return ic, nil
	}
	coll, err := value.CollatorByID(c.Type.Collate)
	if err != nil {
		return ic, err
	}
	ic.exact = !coll.CaseInsensitive()
	if coded, ok := coll.(value.Coded); ok && ic.exact {
		ic.codes = coded.Charset()
	}
	return ic, nil
}

// appendParts decodes one datum for each column, using the restored data where it has the column, and returns the remaining bytes.
func appendParts(cols []indexColumn, datums []byte, v indexValue, out []*column.Builder) (rest []byte, err error) {
	for i := range cols {
		c := &cols[i]
		if !datum.IsDescending(datums) {
			datums, err = c.appendPart(datums, &v, out[c.out])
		} else if c.ascending, datums, err = datum.AppendAscending(c.ascending[:0], datums); err != nil {
			err = fmt.Errorf("%w: %w", ErrInvalid, err)
		} else {
			_, err = c.appendPart(c.ascending, &v, out[c.out])
		}
		if err != nil {
			return nil, fmt.Errorf("index column %d: %w", c.id, err)
		}
	}
	return datums, nil
}

// appendPart decodes the ascending datum that key begins with, and returns the remaining bytes.
func (c *indexColumn) appendPart(key []byte, v *indexValue, b *column.Builder) (rest []byte, err error) {
	if restored, ok := v.find(c.id); ok {
		return c.appendRestored(key, restored, v.version1, b)
	}
	if c.codes != nil && isText(key) {
		return c.appendKeyText(key, 0, b)
	}
	return c.decodeDatum(key, b)
}

// appendRestored appends a value from the restored data. key begins with the column's datum, and rest is the part after it.
func (c *indexColumn) appendRestored(key, restored []byte, version1 bool, b *column.Builder) (rest []byte, err error) {
	if !version1 || !c.exact {
		if rest, err = datum.Skip(key); err != nil {
			return nil, err
		}
		return rest, c.decode(restored, b)
	}
	spaces, ok := decodeUint(restored)
	if !ok || spaces > 1<<24 || !isText(key) {
		return nil, fmt.Errorf("%w: restored data of a padded string", ErrInvalid)
	}
	return c.appendKeyText(key, int(spaces), b)
}

// isText reports whether a key begins with the datum of a string.
func isText(key []byte) bool { return len(key) > 1 && key[0] == datum.FlagBytes }

// appendKeyText decodes a string from an exact sort key and appends it with the given number of trailing spaces.
func (c *indexColumn) appendKeyText(key []byte, spaces int, b *column.Builder) (rest []byte, err error) {
	if c.scratch, rest, err = memcmp.DecodeBytes(key[1:], c.scratch[:0]); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	if c.codes != nil {
		c.scratch, _ = c.codes.AppendDecoded(nil, c.scratch)
	}
	for range spaces {
		c.scratch = append(c.scratch, ' ')
	}
	b.AppendBytes(c.scratch)
	return rest, nil
}
