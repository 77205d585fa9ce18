package dml

import "github.com/scree-db/scree/codec/tablekey"

// changeLogValue is the placeholder value of change log entries. The key carries all information.
var changeLogValue = []byte{1}

// logChange adds the row with the given record key to the table's change log, if a DDL job is backfilling the table.
func (tg *target) logChange(record []byte) error {
	if tg.changeLog == nil {
		return nil
	}
	return tg.env.Txn.Set(tg.mem.keep(tg.appendRowName(append(tg.mem.buffer(), tg.changeLog...), record)), changeLogValue)
}

// appendRowName appends the name that identifies a row within its table: the handle, preceded by the partition's id if the table is
// partitioned.
func (tg *target) appendRowName(dst, record []byte) []byte {
	if tg.partitions != nil {
		dst = append(dst, record[1:tablekey.TablePrefixLen]...)
	}
	return append(dst, record[tablekey.RecordPrefixLen:]...)
}

// recordKeyOfName is the inverse of appendRowName.
func (tg *target) recordKeyOfName(name []byte) []byte {
	if tg.partitions == nil {
		return tg.recordKey(name)
	}
	const id = tablekey.TablePrefixLen - 1
	key := append(tg.mem.buffer(), 't')
	return tg.mem.keep(append(append(append(key, name[:id]...), "_r"...), name[id:]...))
}
