// Package dmltest provides an in-memory database for the tests of package dml and the packages around it.
package dmltest

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/storage/kvclient"
)

// Store is a store that only reads; DB.Commit moves a transaction's writes into it.
type Store struct {
	kvclient.Store
	Data map[string][]byte
	Gets int // batch reads so far
}

// KvGet implements kvclient.Store.
func (s *Store) KvGet(_ context.Context, r *kvrpcpb.GetRequest) (*kvrpcpb.GetResponse, error) {
	v, ok := s.Data[string(r.Key)]
	return &kvrpcpb.GetResponse{Value: v, NotFound: !ok}, nil
}

// KvBatchGet implements kvclient.Store.
func (s *Store) KvBatchGet(_ context.Context, r *kvrpcpb.BatchGetRequest) (*kvrpcpb.BatchGetResponse, error) {
	s.Gets++
	out := &kvrpcpb.BatchGetResponse{}
	for _, k := range r.Keys {
		if v, ok := s.Data[string(k)]; ok {
			out.Pairs = append(out.Pairs, &kvrpcpb.KvPair{Key: k, Value: v})
		}
	}
	return out, nil
}

// KvScan implements kvclient.Store.
func (s *Store) KvScan(_ context.Context, r *kvrpcpb.ScanRequest) (*kvrpcpb.ScanResponse, error) {
	out := &kvrpcpb.ScanResponse{}
	keys, start, end := s.Keys(), string(r.StartKey), string(r.EndKey)
	if r.Reverse {
		slices.Reverse(keys)
		start, end = end, start
	}
	for _, k := range keys {
		if k < start || end != "" && k >= end {
			continue
		}
		if len(out.Pairs) == int(r.Limit) {
			break
		}
		out.Pairs = append(out.Pairs, &kvrpcpb.KvPair{Key: []byte(k), Value: s.Data[k]})
	}
	return out, nil
}

// Keys returns all keys in order.
func (s *Store) Keys() []string {
	keys := slices.Sorted(maps.Keys(s.Data))
	return keys
}

// TS implements the placement driver, for one region on one store.
func (s *Store) TS(context.Context) (uint64, error) { return 1, nil }

// Region implements the placement driver.
func (s *Store) Region(context.Context, []byte) (*metapb.Region, *metapb.Peer, error) {
	peer := &metapb.Peer{Id: 1, StoreId: 1}
	return &metapb.Region{Id: 1, RegionEpoch: &metapb.RegionEpoch{}, Peers: []*metapb.Peer{peer}}, peer, nil
}

// ScanRegions implements the placement driver.
func (s *Store) ScanRegions(ctx context.Context, start, _ []byte, _ int) ([]*pdpb.Region, error) {
	r, leader, err := s.Region(ctx, start)
	return []*pdpb.Region{{Region: r, Leader: leader}}, err
}

type placement struct{ *memStore }

// memStore is the name under which placement embeds Store, as it has a method of that name.
type memStore = Store

func (placement) Store(context.Context, uint64) (*metapb.Store, error) {
	return &metapb.Store{Id: 1, Address: "mem"}, nil
}

// Dial returns s for every address.
func (s *Store) Dial(context.Context, string) (kvclient.Store, error) { return s, nil }

// DB is a database of one gateway: tables by name, and a store.
type DB struct {
	T        testing.TB
	Store    *Store
	Client   *kvclient.Client
	Tables   map[string]*schema.Table
	Warnings *expr.Warnings
	Strict   bool
	Zone     *time.Location
	nextInc  uint64
	nextRow  int64
}

// New returns an empty database in strict mode and UTC.
func New(t testing.TB) *DB {
	s := &Store{Data: map[string][]byte{}}
	w := &DB{
		T: t, Store: s, Client: kvclient.New(placement{s}, s, kvclient.Options{}),
		Tables: map[string]*schema.Table{}, Strict: true, Zone: time.UTC, nextInc: 1, nextRow: 1,
	}
	t.Cleanup(func() { require.NoError(t, w.Client.Close()) })
	return w
}

// NextAutoInc implements dml.IDs.
func (w *DB) NextAutoInc(_ context.Context, _ *schema.Table, n uint64) (uint64, error) {
	first := w.nextInc
	w.nextInc += n
	return first, nil
}

// BumpAutoInc implements dml.IDs.
func (w *DB) BumpAutoInc(_ context.Context, _ *schema.Table, v uint64) error {
	w.nextInc = max(w.nextInc, v+1)
	return nil
}

// NextRowID implements dml.IDs.
func (w *DB) NextRowID(_ context.Context, _ *schema.Table, n uint64) (int64, error) {
	first := w.nextRow
	w.nextRow += int64(n)
	return first, nil
}

// Table is for bind.Context.
func (w *DB) Table(_, name string) (*schema.Table, error) {
	if t, ok := w.Tables[strings.ToLower(name)]; ok {
		return t, nil
	}
	return nil, convert.NewError(mysql.ErrNoSuchTable, "test", name)
}

// Stats is for bind.Context.
func (w *DB) Stats(int64) (catalog.TableStats, bool) { return catalog.TableStats{}, false }

// LoadHistograms implements bind.Schema.
func (w *DB) LoadHistograms(int64) *statistics.Table { return nil }

// Analyzed is for bind.Context.
func (w *DB) Analyzed(*schema.Table) bool { return false }

// SysVar is for bind.Context.
func (w *DB) SysVar(string, bool) (string, bool) { return "", false }

// UserVar is for bind.Context.
func (w *DB) UserVar(string) (d datum.Datum, _ *tipb.FieldType) { return d, nil }

// Info is for bind.Context.
func (w *DB) Info(string) (d datum.Datum, ok bool) { return d, false }

// Now is for bind.Context.
func (w *DB) Now() time.Time { return time.Date(2024, 2, 3, 4, 5, 6, 789_000_000, time.UTC) }

// Begin begins a transaction.
func (w *DB) Begin(ctx context.Context) *kvclient.Txn {
	txn, err := w.Client.Begin(ctx)
	require.NoError(w.T, err)
	return txn
}

// Plan returns the planner's context for a new statement, and resets Warnings.
func (w *DB) Plan() *bind.Context {
	w.Warnings = &expr.Warnings{}
	e := &expr.Context{Location: w.Zone, Warnings: w.Warnings, SQLMode: dag.ModeNoZeroDate | dag.ModeNoZeroInDate}
	return &bind.Context{Schema: w, Authorizer: bind.Trusted{}, DB: "test", Vars: w, Expr: e}
}

// Commit applies a transaction's view to the store.
func (w *DB) Commit(ctx context.Context, txn *kvclient.Txn) {
	it := txn.Scan(ctx, kvclient.KeyRange{}, false)
	defer it.Close()
	next := map[string][]byte{}
	for {
		k, v, ok, err := it.Next()
		require.NoError(w.T, err)
		if !ok {
			w.Store.Data = next
			return
		}
		next[string(k)] = bytes.Clone(v)
	}
}

// Parse parses one statement.
func Parse(t testing.TB, sql string) ast.StmtNode {
	stmt, err := new(dialect.Parser).Parse(sql)
	require.NoError(t, err, sql)
	return stmt
}

// Create makes a table of a CREATE TABLE statement. Primary keys of one integer are the handle, others common handles.
func (w *DB) Create(sql string) *schema.Table {
	stmt := Parse(w.T, sql).(*ast.CreateTableStmt)
	t := &schema.Table{ID: int64(100 + len(w.Tables)), DB: "test", Name: stmt.Table.Name.O, Charset: "utf8mb4", Collate: "utf8mb4_bin", IntHandle: -1}
	for i, c := range stmt.Cols {
		for _, o := range c.Options {
			if o.Tp == ast.ColumnOptionCollate {
				c.Tp.SetCollate(o.StrValue)
			}
		}
		ft, err := schema.FieldTypeOf(c.Name.Name.O, c.Tp, t.Charset, t.Collate)
		require.NoError(w.T, err)
		col := &schema.Column{ID: int64(i + 1), Name: c.Name.Name.O, Offset: i, Type: ft}
		for _, o := range c.Options {
			w.option(t, col, o)
		}
		t.Columns = append(t.Columns, col)
	}
	for _, c := range stmt.Constraints {
		ix := &schema.Index{Name: c.Name, Primary: c.Tp == ast.ConstraintPrimaryKey}
		ix.Unique = ix.Primary || c.Tp == ast.ConstraintUniq
		for _, k := range c.Keys {
			off := slices.IndexFunc(t.Columns, func(col *schema.Column) bool { return col.Name == k.Column.Name.O })
			length := k.Length
			if length <= 0 {
				length = -1
			}
			ix.Columns = append(ix.Columns, schema.IndexColumn{Offset: off, Length: length})
		}
		w.addIndex(t, ix)
	}
	w.Tables[strings.ToLower(t.Name)] = t
	return t
}

func (w *DB) option(t *schema.Table, col *schema.Column, o *ast.ColumnOption) {
	switch o.Tp {
	case ast.ColumnOptionNotNull:
		col.Type.Flag |= column.FlagNotNull
	case ast.ColumnOptionAutoIncrement:
		col.Type.Flag |= column.FlagAutoIncr
	case ast.ColumnOptionPrimaryKey:
		w.addIndex(t, &schema.Index{Primary: true, Unique: true, Columns: []schema.IndexColumn{{Offset: col.Offset, Length: -1}}}, col)
	case ast.ColumnOptionOnUpdate:
		col.OnUpdateNow = true
	case ast.ColumnOptionDefaultValue:
		col.HasDefault = true
		if v, ok := o.Expr.(*driver.ValueExpr); !ok {
			col.DefaultExpr = "CURRENT_TIMESTAMP"
		} else if v.Kind() == driver.KindNull {
			col.DefaultNull = true
		} else {
			col.Default = fmt.Sprint(v.GetValue())
		}
	}
}

func (w *DB) addIndex(t *schema.Table, ix *schema.Index, cols ...*schema.Column) {
	ix.ID = int64(len(t.Indexes) + 1)
	t.Indexes = append(t.Indexes, ix)
	if !ix.Primary {
		return
	}
	ix.Name, ix.Clustered = "PRIMARY", true
	for _, p := range ix.Columns {
		col := append(t.Columns, cols...)[p.Offset]
		col.Type.Flag |= column.FlagNotNull
		if kind := column.KindOf(col.Type); len(ix.Columns) == 1 && (kind == column.Int64 || kind == column.Uint64) && col.Type.Tp <= column.TypeInt24 && col.Type.Tp != column.TypeTimestamp {
			t.IntHandle = p.Offset
			return
		}
	}
	t.CommonHandle = true
}
