package mvcc

import "github.com/scree-db/scree/storage"

// Importer writes the MVCC records of sorted data that is loaded outside of any transaction. The records are those that a
// transaction with start and commit timestamp TS would leave.
type Importer struct {
	TS  uint64
	Put func(cf storage.CF, key, value []byte) error

	encoded, key, record []byte
}

// Add writes the records of one key. User keys must be added in strictly ascending order.
func (i *Importer) Add(userKey, value []byte) error {
	i.encoded = AppendKey(i.encoded[:0], userKey)
	i.key = AppendVersion(i.key[:0], i.encoded, i.TS)
	w := Write{Type: WritePut, StartTS: i.TS}
	if len(value) > RecordValueMax {
		if err := i.Put(storage.CFDefault, i.key, value); err != nil {
			return err
		}
	} else if w.ShortValue = value; value == nil {
		w.ShortValue = []byte{}
	}
	i.record = w.Append(i.record[:0])
	return i.Put(storage.CFWrite, i.key, i.record)
}
