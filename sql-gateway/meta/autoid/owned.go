package autoid

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/autoinc"
)

// Owner reaches the owner of the cluster's AUTO_INCREMENT counters. *autoinc.Service implements it.
type Owner interface {
	Do(ctx context.Context, r autoinc.Request) (uint64, error)
	Peek(ctx context.Context, schema int64, tables []int64) ([]uint64, error)
}

// floors are lower bounds of the values that the owner will generate, by table. A given value below its floor needs no request.
// They hold for one schema version, because only a schema change can lower a counter below a used value.
type floors struct {
	version int64
	byTable map[int64]uint64
}

func (a *Allocator) hasOwner(t *schema.Table) bool {
	col := t.AutoColumn()
	return a.owner != nil && (col == nil || col.AutoRandom == nil)
}

// fromOwner implements advanceAutoInc.
func (a *Allocator) fromOwner(ctx context.Context, t *schema.Table, least, n uint64) (uint64, error) {
	version := a.version()
	if n == 0 && least <= a.floor(version, t.ID) {
		return least, nil
	}
	request := autoinc.Request{Table: t.ID, Schema: version, Least: least, Count: n, SpareMax: spareIDs(AutoIncPrefix, t)}
	first, err := a.owner.Do(ctx, request)
	if err != nil {
		return 0, ownerError(ctx, err)
	}
	a.raiseFloor(version, t.ID, first+n)
	return first, nil
}

func (a *Allocator) floor(version, table int64) uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.floors.version != version {
		return 0
	}
	return a.floors.byTable[table]
}

func (a *Allocator) raiseFloor(version, table int64, floor uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.floors.byTable == nil || a.floors.version != version {
		a.floors = floors{version, make(map[int64]uint64)}
	}
	a.floors.byTable[table] = max(a.floors.byTable[table], floor)
}

// firstUnused returns, for those of some tables that have a counter, the value from which on none is used or in a gateway's range.
func (a *Allocator) firstUnused(ctx context.Context, ids []int64) (map[int64]uint64, error) {
	unused := make(map[int64]uint64, len(ids))
	if a.owner == nil {
		return unused, a.storedAutoIncs(ctx, ids, unused)
	}
	held, err := a.owner.Peek(ctx, a.version(), ids)
	if err != nil {
		return nil, ownerError(ctx, err)
	}
	var rest []int64
	for i, id := range ids {
		if unused[id] = held[i]; held[i] == 0 {
			rest = append(rest, id)
		}
	}
	return unused, a.storedAutoIncs(ctx, rest, unused)
}

// ownerError gives an error of the owner its MySQL code. It is never that of an undetermined commit, since the statement has not
// written anything with the values.
func ownerError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	text := status.Convert(err).Message()
	switch autoinc.Failure(err) {
	case autoinc.Exhausted:
		return schema.NewError(mysql.ErrAutoincReadFailed)
	case autoinc.DiskFull:
		return sqlerr.Errorf(mysql.ErrDiskFull, "%s", text)
	case autoinc.Unreachable:
		return sqlerr.Errorf(sqlerr.CodePDTimeout, "PD server timeout: no placement driver gives AUTO_INCREMENT values: %s", text)
	default:
		return sqlerr.Errorf(sqlerr.CodeRegionUnavailable, "Region is unavailable: cannot update the AUTO_INCREMENT counter: %s", text)
	}
}
