package infoschema

// MetadataLockState is the Process.State of a statement that waits for a shared or exclusive metadata lock.
const MetadataLockState = "Waiting for table metadata lock"

// metadataLocks returns the metadata locks of this gateway in the format of MySQL's performance_schema.metadata_locks. An EXCLUSIVE
// lock may belong to a session on another gateway.
func metadataLocks(src Source) ([]Row, error) {
	var rows []Row
	for _, l := range src.MetadataLocks() {
		t := src.Schema().ByID(l.TableID)
		if t == nil {
			continue // dropped meanwhile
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
