// Package recoveryepoch is the contract between the placement driver and gateways about unsafe recoveries that may roll the catalog
// back.
//
// The placement driver stores a new Epoch before it lets such a recovery proceed. The catalog records the Epoch of its last
// repair. If the two differ, its id counters may be behind the surviving data, and must be advanced before the next write.
package recoveryepoch

import "time"

// Key is the etcd key of the current Epoch, as JSON. It is absent until the first recovery.
const Key = "/scree/pd/epoch"

// RecordKey is the etcd key of the placement driver's record of the latest recovery from lost stores, whichever regions they had.
// Its value changes before such a recovery takes effect, and again when it ends.
const RecordKey = "/scree/pd/recovery"

// SchemaLease is how long a gateway may commit after it has written its lease to the catalog. A gateway checks the Epoch before it
// uses a new lease, so the placement driver lets the old leases expire before it restores the catalog's regions.
const SchemaLease = 20 * time.Second

// Epoch identifies an unsafe recovery. The zero value means that there has been none.
type Epoch struct {
	// Count is the number of recoveries. It restarts if the placement driver loses its state.
	Count int64 `json:"count"`
	// Time, in Unix nanoseconds, distinguishes recoveries with the same Count.
	Time int64 `json:"time"`
}
