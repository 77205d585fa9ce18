package infoschema

// MetadataLockState is Process.State of a statement that waits for a table: for a change of it, or to change it.
const MetadataLockState = "Waiting for table metadata lock"

// metadataLocks are the locks by which transactions and changes of the schema keep out of each other's way, in the words of MySQL's
// performance_schema.metadata_locks. The session of an EXCLUSIVE lock may be one of another gateway.
func metadataLocks(src Source) ([]Row, error) {
	var rows []Row
	for _, l := range src.MetadataLocks() {
		t := src.Schema().ByID(l.TableID)
		if t == nil {
			continue // dropped by now
		}
		kind, status := "SHARED", "PENDING"
		if l.Exclusive {
			kind = "EXCLUSIVE"
		}
		if l.Granted {
			status = "GRANTED"
		}
		rows = append(rows, Row{"TABLE", t.DB, t.Name, kind, status, l.Conn})
	}
	return rows, nil
}
