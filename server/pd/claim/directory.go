package claim

import (
	"encoding/json"
	"fmt"
	"sync/atomic"
)

// Replicas is the replicated state of a store: *raftstore.Store.
type Replicas interface {
	// Stamp returns what SetStamp has durably stored, or nil.
	Stamp() ([]byte, error)
	SetStamp([]byte) error
	// Inventory returns the fields of an Inventory.
	Inventory() (maxID uint64, stores []uint64)
}

// Directory is the store's side of the protocol. Calls of Begin and Advance must not overlap; other methods are safe for concurrent
// use.
type Directory struct {
	replicas Replicas
	stamp    atomic.Pointer[Stamp] // durable
}

// Open reads the stamp of a store.
func Open(r Replicas) (*Directory, error) {
	raw, err := r.Stamp()
	stamp := new(Stamp)
	if err == nil && raw != nil {
		err = json.Unmarshal(raw, stamp)
	}
	if err != nil {
		return nil, fmt.Errorf("read the directory's stamp: %w", err)
	}
	d := &Directory{replicas: r}
	d.stamp.Store(stamp)
	return d, nil
}

// Claim returns a routine claim.
func (d *Directory) Claim() Claim { return Claim{Stamp: *d.stamp.Load()} }

// FullClaim returns a claim with an inventory.
func (d *Directory) FullClaim() Claim {
	c := d.Claim()
	c.Inventory = new(Inventory)
	c.Inventory.MaxID, c.Inventory.Stores = d.replicas.Inventory()
	return c
}

// Begin writes the first stamp of a process that has been admitted. ts is a timestamp from after the admission.
func (d *Directory) Begin(ts uint64) error {
	last := d.stamp.Load()
	return d.write(Stamp{Run: max(ts, last.Run+1), Time: max(ts, last.Time), SafePoint: last.SafePoint})
}

// Advance writes the next stamp of the process.
func (d *Directory) Advance(ts, safePoint uint64) error {
	last := d.stamp.Load()
	return d.write(Stamp{Run: last.Run, Seq: last.Seq + 1, Time: max(ts, last.Time), SafePoint: max(safePoint, last.SafePoint)})
}

func (d *Directory) write(s Stamp) error {
	raw, err := json.Marshal(s)
	if err == nil {
		err = d.replicas.SetStamp(raw)
	}
	if err != nil {
		return fmt.Errorf("write the directory's stamp: %w", err)
	}
	d.stamp.Store(&s)
	return nil
}
