// Package ctl looks into a cluster for those who run it: its stores and regions, and what is stored under a key, with all
// versions and locks. It is what `scree ctl` prints. Keys are named by their bytes or by a table's name; see ParseKey.
//
// Each call returns a Table, which has columns for people and, in JSON, the same under the columns' names.
package ctl

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/pingcap/kvproto/pkg/debugpb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/internal/net/checkrpc"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// Dialer reaches the stores' debugging interface by their addresses.
type Dialer interface {
	Debug(addr string) (debugpb.DebugClient, error)
	Consistency(addr string) (checkrpc.Service, error)
}

// Admin works through a client of the cluster.
type Admin struct {
	KV        *kvclient.Client
	PD        *pdclient.Client
	Dialer    Dialer
	Instances *instances.Client
	// Notify receives warnings and progress, one line at a time.
	Notify func(line string)
}

// Table is an answer.
type Table struct {
	Columns []string
	Rows    [][]any // uint64, int, string, bool
}

func (t *Table) add(cells ...any) { t.Rows = append(t.Rows, cells) }

// Regions lists the regions with keys of r.
func (a *Admin) Regions(ctx context.Context, r kvclient.KeyRange) (*Table, error) {
	names, err := a.tableNames(ctx)
	if err != nil {
		return nil, err
	}
	t := &Table{Columns: []string{"id", "start", "end", "begins_in", "leader_store", "stores", "epoch"}}
	err = a.eachRegion(ctx, encodedBound(r.Start), encodedBound(r.End), func(r *pdpb.Region) {
		start, end := decodedBound(r.Region.StartKey), decodedBound(r.Region.EndKey)
		var stores []string
		for _, p := range r.Region.Peers {
			stores = append(stores, fmt.Sprint(p.StoreId))
		}
		t.add(r.Region.Id, FormatKey(start), FormatKey(end), names.place(start), r.Leader.GetStoreId(), strings.Join(stores, ","),
			fmt.Sprintf("%d.%d", r.Region.RegionEpoch.GetVersion(), r.Region.RegionEpoch.GetConfVer()))
	})
	return t, err
}

// regionsPage is the number of regions that one request asks for.
const regionsPage = 512

// eachRegion visits the regions of a range of encoded keys.
func (a *Admin) eachRegion(ctx context.Context, start, end []byte, visit func(*pdpb.Region)) error {
	for {
		page, err := a.PD.ScanRegions(ctx, start, end, regionsPage)
		if err != nil {
			return err
		}
		for _, r := range page {
			visit(r)
		}
		if len(page) < regionsPage {
			return nil
		}
		if start = page[len(page)-1].Region.EndKey; len(start) == 0 {
			return nil
		}
	}
}

func encodedBound(key []byte) []byte {
	if len(key) == 0 {
		return nil
	}
	return memcmp.AppendBytes(nil, key)
}

// decodedBound is the user key of a region's bound. One that splits raw keys is shown as it is.
func decodedBound(encoded []byte) []byte {
	key, rest, err := memcmp.DecodeBytes(encoded, nil)
	if err != nil || len(rest) > 0 {
		return encoded
	}
	return key
}

// GC tells the safe points and what holds them.
func (a *Admin) GC(ctx context.Context) (*Table, error) {
	state, err := a.PD.GCState(ctx)
	if err != nil {
		return nil, err
	}
	t := &Table{Columns: []string{"what", "timestamp", "time"}}
	t.add("gc safe point", state.GcSafePoint, FormatTS(state.GcSafePoint))
	t.add("txn safe point", state.TxnSafePoint, FormatTS(state.TxnSafePoint))
	for _, b := range state.GcBarriers {
		t.add("barrier "+b.BarrierId, b.BarrierTs, FormatTS(b.BarrierTs))
	}
	return t, nil
}

// Flashback restores all tables to a timestamp. It is for a flashback that a gateway could not finish, which leaves regions closed.
func (a *Admin) Flashback(ctx context.Context, ts uint64) (*Table, error) {
	if err := catalog.FinishFlashback(ctx, catalog.FromClient(a.KV), ts); err != nil {
		return nil, err
	}
	return &Table{Columns: []string{"back_to", "time"}, Rows: [][]any{{ts, FormatTS(ts)}}}, nil
}

// Split cuts a region in two at a key.
func (a *Admin) Split(ctx context.Context, key []byte) (*Table, error) {
	if len(key) == 0 {
		return nil, fmt.Errorf("split: %w", errNoKey)
	}
	if err := a.KV.Split(ctx, [][]byte{key}); err != nil {
		return nil, err
	}
	names, err := a.tableNames(ctx)
	if err != nil {
		return nil, err
	}
	return &Table{Columns: []string{"region_begins_at", "of"}, Rows: [][]any{{FormatKey(key), names.place(key)}}}, nil
}

// families are those of transactional data.
var families = []string{"write", "default", "lock"}

// dataPrefix is what stands before data keys in the debugging interface.
const dataPrefix = "z"

// Compact has every store that is up rewrite its data of r, one after another, and tells how long each took. Of others it tells the state.
func (a *Admin) Compact(ctx context.Context, r kvclient.KeyRange) (*Table, error) {
	stores, err := a.PD.StoreInfos(ctx)
	if err != nil {
		return nil, err
	}
	t := &Table{Columns: []string{"store", "family", "took"}}
	for _, s := range stores {
		if name := s.Store.StateName; name == "Disconnected" || name == "Down" {
			t.add(uint64(s.Store.ID), "", "skipped: the store is "+name)
			continue
		}
		store, err := a.Dialer.Debug(s.Store.Address)
		if err != nil {
			return t, err
		}
		for _, cf := range families {
			begin := time.Now()
			_, err := store.Compact(ctx, &debugpb.CompactRequest{
				Db: debugpb.DB_KV, Cf: cf, FromKey: dataBound(r.Start), ToKey: dataBound(r.End),
			})
			if err != nil {
				return t, fmt.Errorf("store %d: %w", s.Store.ID, err)
			}
			t.add(uint64(s.Store.ID), cf, time.Since(begin).Round(time.Millisecond).String())
		}
	}
	return t, nil
}

func dataBound(key []byte) []byte {
	if len(key) == 0 {
		return nil
	}
	return memcmp.AppendBytes([]byte(dataPrefix), key)
}
