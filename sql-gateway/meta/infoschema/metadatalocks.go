package infoschema

import (
	"context"
	"slices"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// MetadataLockState is the Process.State of a statement that waits for a shared or exclusive metadata lock.
const MetadataLockState = "Waiting for table metadata lock"

// metadataLock is a lock or a request for one, in MySQL's terms.
type metadataLock struct {
	objectType   string
	db, name     any
	kind, status string
	conn         uint64
}

// listMetadataLocks returns the metadata locks of this gateway, and the table locks of its connections. An EXCLUSIVE lock may
// belong to a session on another gateway.
func listMetadataLocks(src Source) (list []metadataLock) {
	visible := src.Schema()
	for _, l := range src.Catalog().Locks().List() {
		lock := metadataLock{objectType: "TABLE", kind: "SHARED", status: "PENDING", conn: l.Conn}
		if l.Exclusive {
			lock.kind = "EXCLUSIVE"
		}
		if l.Granted {
			lock.status = "GRANTED"
		}
		if l.TableID == catalog.InstanceID {
			lock.objectType = "BACKUP LOCK"
			list = append(list, lock)
		} else if t := visible.EntryByID(l.TableID); t != nil {
			lock.db, lock.name = t.DB, t.Name
			list = append(list, lock)
		}
	}
	requests := len(list)
	for _, t := range visible.TablesWith(schema.HasLocks) {
		for _, l := range t.Locks {
			lock := metadataLock{"TABLE", t.DB, t.Name, "SHARED_READ_ONLY", "GRANTED", l.Conn}
			switch {
			case l.Pending:
				lock.kind, lock.status = "EXCLUSIVE", "PENDING"
			case l.Write:
				lock.kind = "SHARED_NO_READ_WRITE"
			}
			if src.OwnsConnection(l.Conn) && !slices.Contains(list[:requests], lock) {
				list = append(list, lock)
			}
		}
	}
	return list
}

// metadataLocks returns the rows of information_schema.METADATA_LOCKS.
func metadataLocks(src Source) ([]Row, error) {
	var rows []Row
	for _, l := range listMetadataLocks(src) {
		rows = append(rows, Row{l.objectType, l.db, l.name, l.kind, l.status, l.conn})
	}
	return rows, nil
}

// ownMetadataLocks adds the rows of performance_schema.metadata_locks. Each gateway reports its own connections, so that a lock of
// a schema change is listed once.
func ownMetadataLocks(_ context.Context, r *request) error {
	for _, l := range listMetadataLocks(r.Source) {
		if r.OwnsConnection(l.conn) {
			r.add(cells{
				"OBJECT_TYPE": l.objectType, "OBJECT_SCHEMA": l.db, "OBJECT_NAME": l.name, "LOCK_TYPE": l.kind,
				"LOCK_DURATION": "TRANSACTION", "LOCK_STATUS": l.status, "OWNER_THREAD_ID": l.conn,
			})
		}
	}
	return nil
}
