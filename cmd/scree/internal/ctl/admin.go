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
	pdhttp "github.com/tikv/pd/client/http"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/internal/net/checkrpc"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// Placement is what is asked of the placement driver.
type Placement interface {
	// StoreInfos lists the stores that have not been removed, by id.
	StoreInfos(ctx context.Context) ([]pdhttp.StoreInfo, error)
	// RemoveStore has a store leave the cluster, KeepStore takes that back.
	RemoveStore(ctx context.Context, id uint64) error
	KeepStore(ctx context.Context, id uint64) error
	// LabelStore changes labels of a store; those with an empty value are removed.
	LabelStore(ctx context.Context, id uint64, labels map[string]string) error
	// LeaderlessRegions counts the regions with a replica on a store that no store leads.
	LeaderlessRegions(ctx context.Context, store uint64) (int, error)
	// ScanRegions lists up to limit regions in key order, from the one with the encoded key start on, as far as end.
	ScanRegions(ctx context.Context, start, end []byte, limit int) ([]*pdpb.Region, error)
	// GiveUpStores takes dead stores out and returns the regions that have lost a majority, with what is left of them. RescueStatus tells
	// whether these are back, and which stores are missing that may have some.
	GiveUpStores(ctx context.Context, ids []uint64) ([]pdhttp.RegionInfo, error)
	RescueStatus(ctx context.Context) (pdclient.Rescue, error)
	// RemovalObstacle returns what the removal of a store waits for, or "".
	RemovalObstacle(ctx context.Context, store uint64) (string, error)
	// Etcd connects to the placement driver's etcd. The caller closes the client.
	Etcd() (*clientv3.Client, error)
	// HotReads and HotWrites list the busiest regions by the store that leads them.
	HotReads(ctx context.Context) (pdhttp.StoreHotPeersStat, error)
	HotWrites(ctx context.Context) (pdhttp.StoreHotPeersStat, error)
	GCState(ctx context.Context) (*pdpb.GCState, error)
	// SetGCBarrier keeps what was there at a timestamp.
	SetGCBarrier(ctx context.Context, id string, ts uint64, ttl time.Duration) error
	// Members lists the placement drivers, and which of them leads, if any.
	Members(ctx context.Context) (all []*pdpb.Member, leader *pdpb.Member, err error)
	RemoveMember(ctx context.Context, addr string) error
}

// Dialer reaches the stores' debugging interface by their addresses.
type Dialer interface {
	Debug(addr string) (debugpb.DebugClient, error)
	Consistency(addr string) (checkrpc.Service, error)
}

// Admin works through a client of the cluster.
type Admin struct {
	kv   *kvclient.Client
	pd   Placement
	dial Dialer
}

// New makes an Admin.
func New(kv *kvclient.Client, pd Placement, dial Dialer) *Admin { return &Admin{kv, pd, dial} }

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
		page, err := a.pd.ScanRegions(ctx, start, end, regionsPage)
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
	state, err := a.pd.GCState(ctx)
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
	if err := catalog.FinishFlashback(ctx, catalog.FromClient(a.kv), ts); err != nil {
		return nil, err
	}
	t := &Table{Columns: []string{"back_to", "time"}}
	t.add(ts, FormatTS(ts))
	return t, nil
}

// Split cuts a region in two at a key.
func (a *Admin) Split(ctx context.Context, key []byte) (*Table, error) {
	if len(key) == 0 {
		return nil, fmt.Errorf("split: %w", errNoKey)
	}
	if err := a.kv.Split(ctx, [][]byte{key}); err != nil {
		return nil, err
	}
	names, err := a.tableNames(ctx)
	if err != nil {
		return nil, err
	}
	t := &Table{Columns: []string{"region_begins_at", "of"}}
	t.add(FormatKey(key), names.place(key))
	return t, nil
}

// families are those of transactional data.
var families = []string{"write", "default", "lock"}

// dataPrefix is what stands before data keys in the debugging interface.
const dataPrefix = "z"

// Compact has every store that is up rewrite its data of r, one after another, and tells how long each took. Of others it tells the state.
func (a *Admin) Compact(ctx context.Context, r kvclient.KeyRange) (*Table, error) {
	stores, err := a.pd.StoreInfos(ctx)
	if err != nil {
		return nil, err
	}
	t := &Table{Columns: []string{"store", "family", "took"}}
	for _, s := range stores {
		if name := s.Store.StateName; name == "Disconnected" || name == "Down" {
			t.add(uint64(s.Store.ID), "", "skipped: the store is "+name)
			continue
		}
		store, err := a.dial.Debug(s.Store.Address)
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
