package catalog

import "context"

// InstanceID is the MetadataLock.TableID of the lock of LOCK INSTANCE FOR BACKUP. No table has this ID.
//
// DDL statements share this metadata lock while they run, and LOCK INSTANCE holds it exclusively. It therefore waits for running
// DDL, covers all gateways, and ends with the lease of its gateway, like the exclusive lock of a table.
const InstanceID = 0

// LockInstance waits for running DDL and blocks further DDL of other connections until unlock is called.
func (c *Catalog) LockInstance(ctx context.Context) (unlock func(), err error) {
	held, err := c.exclude(ctx, InstanceID)
	if err != nil {
		return nil, err
	}
	return func() { held.release(context.Background()) }, nil
}
