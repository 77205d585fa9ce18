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
	record   atomic.Pointer[record] // durable
}

// record is the stored form of a Directory.
type record struct {
	Stamp
	History History `json:"history,omitempty"`
}

// Open reads the stamp of a store.
func Open(r Replicas) (*Directory, error) {
	raw, err := r.Stamp()
	stored := new(record)
	if err == nil && raw != nil {
		err = json.Unmarshal(raw, stored)
	}
	if err != nil {
		return nil, fmt.Errorf("read the directory's stamp: %w", err)
	}
	d := &Directory{replicas: r}
	d.record.Store(stored)
	return d, nil
}

// Claim returns a routine claim.
func (d *Directory) Claim() Claim { return Claim{Stamp: d.record.Load().Stamp} }

// FullClaim returns a claim with an inventory.
func (d *Directory) FullClaim() Claim {
	c := d.Claim()
	c.Inventory = new(Inventory)
	c.Inventory.MaxID, c.Inventory.Stores = d.replicas.Inventory()
	return c
}

// Begin writes the first stamp of a process that has been admitted. ts is a timestamp from after the admission. acceptOld is
// Claim.AcceptOld.
func (d *Directory) Begin(ts uint64, acceptOld bool) error {
	last := d.record.Load()
	next := record{Stamp: Stamp{Run: max(ts, last.Run+1), Time: max(ts, last.Time), SafePoint: last.SafePoint}}
	if !acceptOld {
		next.History = last.History.With(Start{From: Stamp{Run: last.Run, Seq: last.Seq}, Run: next.Run})
	}
	return d.write(next)
}

// Advance writes the next stamp of the process.
func (d *Directory) Advance(ts, safePoint uint64) error {
	next := *d.record.Load()
	next.Seq, next.Time, next.SafePoint = next.Seq+1, max(ts, next.Time), max(safePoint, next.SafePoint)
	return d.write(next)
}

func (d *Directory) write(r record) error {
	raw, err := json.Marshal(r)
	if err == nil {
		err = d.replicas.SetStamp(raw)
	}
	if err != nil {
		return fmt.Errorf("write the directory's stamp: %w", err)
	}
	d.record.Store(&r)
	return nil
}
