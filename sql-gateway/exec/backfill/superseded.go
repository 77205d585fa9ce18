package backfill

import (
	"bytes"
	"errors"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
)

// compareKeys returns catalog.ErrKeysChange unless the compared columns of rows have the same keys in the superseded and the
// current collation. That includes the keys of their prefixes and words.
func (c *rowCopier) compareKeys(rows []storedRow) error {
	if c.compared == nil {
		return nil
	}
	old, oldErr := value.CollatorByID(value.Superseded0900)
	current, err := value.CollatorByID(value.Current0900)
	if err := errors.Join(oldErr, err); err != nil {
		return err
	}
	mayContract := func(r rune) bool { return r >= utf8.RuneSelf && !value.IsContextFree(old, r) }
	var was, now []byte
	for _, r := range rows {
		for _, offset := range c.compared {
			if r.vals[offset].IsNull() {
				continue
			}
			text := r.vals[offset].Bytes()
			was, now = old.AppendKey(was[:0], text), current.AppendKey(now[:0], text)
			if !bytes.Equal(was, now) || bytes.ContainsFunc(text, mayContract) {
				return catalog.ErrKeysChange
			}
		}
	}
	return nil
}
