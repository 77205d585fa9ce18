package dml

import "github.com/scree-db/scree/codec/tablekey"

// changed is the value of a key in a change log, where the keys say all.
var changed = []byte{1}

// logChange notes for the DDL job that reads the table, if there is one, that the row with a record key was written.
func (tg *target) logChange(record []byte) error {
	if tg.changeLog == nil {
		return nil
	}
	return tg.env.Txn.Set(tg.mem.keep(tg.appendRowName(append(tg.mem.take(), tg.changeLog...), record)), changed)
}

// appendRowName appends what tells a row from all others of the table: its handle, behind the physical table id where there are several.
func (tg *target) appendRowName(dst, record []byte) []byte {
	if tg.partitions != nil {
		dst = append(dst, record[1:tablekey.TablePrefixLen]...)
	}
	return append(dst, record[tablekey.RecordPrefixLen:]...)
}

// namedRecord is the record key of a row by its name.
func (tg *target) namedRecord(name []byte) []byte {
	if tg.partitions == nil {
		return tg.recordKey(name)
	}
	const id = tablekey.TablePrefixLen - 1
	key := append(tg.mem.take(), 't')
	return tg.mem.keep(append(append(append(key, name[:id]...), "_r"...), name[id:]...))
}
