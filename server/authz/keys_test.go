package authz

import (
	"context"
	"reflect"
	"strings"
	"testing"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/meta_storagepb"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/scree-db/scree/codec/dag"
)

// rightsOf resolves grants. The keyspace "orders" has ID 7.
func rightsOf(t *testing.T, read, write []string) *rights {
	t.Helper()
	g, err := parseGrants(read, write)
	require.NoError(t, err)
	r, err := g.resolve(context.Background(), func(_ context.Context, name string) (uint32, error) {
		require.Equal(t, "orders", name)
		return 7, nil
	})
	require.NoError(t, err)
	return r
}

// notKeys lists the []byte fields of requests that do not hold keys.
var notKeys = map[string]bool{
	"Value": true, "PreviousValue": true, "Data": true, // Data is the plan of a coprocessor request
	"Error": true, // KvPair.Error, which only responses use
}

// eachBytes calls f for each []byte field of a message. It allocates nested messages and list elements as it goes.
func eachBytes(v reflect.Value, path string, f func(path string, field reflect.Value)) {
	if strings.Count(path, ".") > 5 { // some message types are recursive
		return
	}
	for i := range v.NumField() {
		field, name := v.Field(i), v.Type().Field(i).Name
		if strings.HasPrefix(name, "XXX_") || name == "Context" || notKeys[name] || !v.Type().Field(i).IsExported() {
			continue
		}
		at := path + "." + name
		switch {
		case field.Type() == reflect.TypeFor[[]byte]():
			f(at, field)
		case field.Kind() == reflect.Slice:
			if field.Len() == 0 {
				field.Set(reflect.MakeSlice(field.Type(), 1, 1))
			}
			one := field.Index(0)
			switch {
			case one.Type() == reflect.TypeFor[[]byte]():
				f(at, one)
			case one.Kind() == reflect.Pointer:
				if one.IsNil() {
					one.Set(reflect.New(one.Type().Elem()))
				}
				eachBytes(one.Elem(), at, f)
			}
		case field.Kind() == reflect.Pointer && field.Type().Elem().Kind() == reflect.Struct:
			if field.IsNil() {
				field.Set(reflect.New(field.Type().Elem()))
			}
			eachBytes(field.Elem(), at, f)
		}
	}
}

// Every key field of a request with the Keys rule is checked against the client's rights. The test uses reflection, so it also
// covers fields that later versions of the protocol add.
func TestEveryKeyFieldIsChecked(t *testing.T) {
	all := rightsOf(t, nil, []string{"txn:k", "raw:k"})
	service := reflect.TypeFor[tikvpb.TikvServer]()
	requests := 0
	for i := range service.NumMethod() {
		m := service.Method(i)
		if methods["/tikvpb.Tikv/"+m.Name] != Keys {
			continue
		}
		request := m.Type.In(m.Type.NumIn() - 1)
		if request.Kind() != reflect.Pointer { // a streaming method: the stream follows the request
			request = m.Type.In(0)
		}
		requests++
		filled := func(foreign string) (req any, paths []string) {
			v := reflect.New(request.Elem())
			eachBytes(v.Elem(), "", func(path string, field reflect.Value) {
				paths = append(paths, path)
				field.SetBytes([]byte("key"))
				if path == foreign {
					field.SetBytes([]byte("z"))
				}
			})
			return v.Interface(), paths
		}
		req, paths := filled("")
		require.Empty(t, all.violation(req), m.Name)
		require.NotEmpty(t, paths, m.Name)
		for _, path := range paths {
			req, _ := filled(path)
			require.NotEmpty(t, all.violation(req), "%s%s is not checked", m.Name, path)
		}
	}
	require.Greater(t, requests, 30)
}

func TestRequestsAreCheckedAgainstRights(t *testing.T) {
	r := rightsOf(t, []string{"txn:a", "raw:hex:6162..b"}, []string{"keyspace:orders/x", "txn:b"})
	for _, c := range []struct {
		req  any
		what string
	}{
		{&kvrpcpb.GetRequest{Key: []byte("a")}, ""},
		{&kvrpcpb.GetRequest{Key: []byte("a\xff\xff")}, ""},
		{&kvrpcpb.GetRequest{Key: []byte("c")}, `read key "c"`},
		{&kvrpcpb.GetRequest{}, `read key ""`},
		{&kvrpcpb.CommitRequest{Keys: [][]byte{[]byte("b1"), []byte("a1")}}, `write key "a1"`},
		// The two ranges are adjacent, so a scan may span both.
		{&kvrpcpb.ScanRequest{StartKey: []byte("a"), EndKey: []byte("bz")}, ""},
		{&kvrpcpb.ScanRequest{StartKey: []byte("a"), EndKey: []byte("c")}, ""},
		{&kvrpcpb.ScanRequest{StartKey: []byte("a"), EndKey: []byte("c\x00")}, `read keys from "a" to "c\x00"`},
		{&kvrpcpb.ScanRequest{StartKey: []byte("a")}, `read keys from "a" to ""`},
		{&kvrpcpb.ScanRequest{StartKey: []byte("c"), EndKey: []byte("a"), Reverse: true}, ""},
		{&kvrpcpb.ScanRequest{StartKey: []byte("c"), Reverse: true}, `read keys from "" to "c"`},
		{&kvrpcpb.ScanRequest{EndKey: []byte("a"), Reverse: true}, `read keys from "a" to ""`},
		// Raw keys and transactional keys are separate namespaces.
		{&kvrpcpb.RawGetRequest{Key: []byte("a")}, `read key "a"`},
		{&kvrpcpb.RawGetRequest{Key: []byte("ab")}, ""},
		{&kvrpcpb.RawScanRequest{StartKey: []byte("ab"), EndKey: []byte("b")}, ""},
		{&kvrpcpb.RawPutRequest{Key: []byte("ab")}, `write key "ab"`},
		{
			&kvrpcpb.RawBatchScanRequest{Ranges: []*kvrpcpb.KeyRange{
				{StartKey: []byte("ab"), EndKey: []byte("ac")}, {StartKey: []byte("ab")},
			}},
			`read keys from "ab" to ""`,
		},
		{&kvrpcpb.RawPutRequest{Key: []byte("r\x00\x00\x07x")}, ""},
		{&kvrpcpb.RawPutRequest{Key: []byte("r\x00\x00\x07y")}, `write key "r\x00\x00\ay"`},
		{&kvrpcpb.RawPutRequest{Key: []byte("r\x00\x00\x08x")}, `write key "r\x00\x00\bx"`},
		{&kvrpcpb.GetRequest{Key: []byte("x\x00\x00\x07x1")}, ""},
		{&kvrpcpb.PessimisticRollbackRequest{}, `write keys from "" to ""`},
		{&kvrpcpb.CheckLeaderRequest{}, "send a *kvrpcpb.CheckLeaderRequest"},
		// Clients may read the GC safe point in etcd, but nothing else there.
		{&etcdserverpb.RangeRequest{Key: []byte("/tidb/store/gcworker/saved_safe_point")}, ""},
		{&etcdserverpb.RangeRequest{Key: []byte("/tidb/store/gcworker/"), RangeEnd: []byte("/tidb/store/gcworker0")}, ""},
		{&etcdserverpb.RangeRequest{Key: []byte("/tidb/store/gcworker/"), RangeEnd: []byte{0}}, "read the placement driver's records"},
		{&etcdserverpb.RangeRequest{Key: []byte("/scree/sql/gateway/1")}, "read the placement driver's records"},
		// PD's client looks for microservices when it connects.
		{&meta_storagepb.GetRequest{Key: []byte("/ms/1/router/registry/"), RangeEnd: []byte("/ms/1/router/registry0")}, ""},
		{&meta_storagepb.GetRequest{Key: []byte("/ms/"), RangeEnd: []byte("/t")}, "read the placement driver's records"},
		{&meta_storagepb.GetRequest{Key: []byte("/ms/"), RangeEnd: []byte{0}}, "read the placement driver's records"},
		{&meta_storagepb.GetRequest{Key: []byte("/scree/pd/overrides")}, "read the placement driver's records"},
	} {
		require.Equal(t, c.what, r.violation(c.req), "%T %v", c.req, c.req)
	}
	all := rightsOf(t, []string{"*"}, nil)
	require.Empty(t, all.violation(&kvrpcpb.RawScanRequest{}))
	require.NotEmpty(t, all.violation(&kvrpcpb.RawDeleteRangeRequest{}))
}

// A coprocessor request with an IndexLookUp reads table rows outside its ranges, which cover only the index.
func TestIndexLookUpRequiresRowAccess(t *testing.T) {
	index := "txn:hex:74800000000000000b5f69" // the indexes of table 11
	plan := func(lookUp bool) *coprocessor.Request {
		scan := &tipb.Executor{Tp: tipb.ExecType_TypeTableScan, TblScan: &tipb.TableScan{TableId: 11}}
		d := tipb.DAGRequest{Executors: []*tipb.Executor{scan}}
		if lookUp {
			d = tipb.DAGRequest{RootExecutor: &tipb.Executor{
				Tp: tipb.ExecType_TypeIndexLookUp, IndexLookup: &tipb.IndexLookUp{Children: []*tipb.Executor{scan, scan}},
			}}
		}
		data, err := d.Marshal()
		require.NoError(t, err)
		start := []byte("t\x80\x00\x00\x00\x00\x00\x00\x0b_i")
		return &coprocessor.Request{
			Tp: dag.RequestSelect, Data: data, Ranges: []*coprocessor.KeyRange{{Start: start, End: append(start, 1)}},
		}
	}
	r := rightsOf(t, []string{index}, nil)
	require.Empty(t, r.violation(plan(false)))
	require.Contains(t, r.violation(plan(true)), "read keys from")
	withWrites := plan(true)
	withWrites.Tp, withWrites.Data = dag.RequestSelectWithWrites, dag.EncodeWithWrites(withWrites.Data, nil)
	require.Contains(t, r.violation(withWrites), "read keys from")
	require.Empty(t, rightsOf(t, []string{index, "txn:hex:74800000000000000b"}, nil).violation(plan(true)))

	// The decoder is recursive. The coprocessor rejects a plan that nests too deeply, so the guard must not decode it either.
	deep := &tipb.Executor{
		Tp:          tipb.ExecType_TypeIndexLookUp,
		IndexLookup: &tipb.IndexLookUp{Children: []*tipb.Executor{{TblScan: &tipb.TableScan{TableId: 11}}}},
	}
	for range 5000 {
		deep = &tipb.Executor{Limit: &tipb.Limit{Child: deep}}
	}
	req, d := plan(true), tipb.DAGRequest{RootExecutor: deep}
	var err error
	req.Data, err = d.Marshal()
	require.NoError(t, err)
	require.Empty(t, r.violation(req))
}

func TestInvalidRulesAreRejected(t *testing.T) {
	for text, problem := range map[string]string{
		"": "unknown keys", "a": "unknown keys", "keyspace:": "unknown keys", "table:x": "unknown keys",
		"raw:hex:1": "odd length", `raw:\x`: "invalid syntax",
		"raw:b..a": "must be greater", "raw:b..": "must be greater",
	} {
		_, err := parseKeys(text)
		require.ErrorContains(t, err, problem, text)
	}
	token := strings.Repeat("ab", 32)
	for _, c := range []struct {
		config  Config
		problem string
	}{
		{Config{Clients: []Client{{Name: "a"}}}, "cert-allowed-cn"},
		{Config{AllowedCN: []string{"node"}, Clients: []Client{{}}}, "name is missing"},
		{Config{AllowedCN: []string{"node"}, Clients: []Client{{Name: "node"}}}, "duplicate rule"},
		{Config{AllowedCN: []string{"node"}, Clients: []Client{{Name: "a"}, {Name: "a"}}}, "duplicate rule"},
		{Config{AllowedCN: []string{"node"}, Clients: []Client{{Name: "a", TokenSHA256: "ab"}}}, "hexadecimal digits"},
		{
			Config{AllowedCN: []string{"node"}, Clients: []Client{{Name: "a", TokenSHA256: token}, {Name: "b", TokenSHA256: token}}},
			"same token",
		},
		{Config{AllowedCN: []string{"node"}, Clients: []Client{{Name: "a", Write: []string{"b"}}}}, "unknown keys"},
	} {
		_, err := New(c.config, nil, nil)
		require.ErrorContains(t, err, c.problem)
	}
	g, err := New(Config{}, nil, nil)
	require.NoError(t, err)
	require.Nil(t, g)
	require.NoError(t, g.Check(context.Background(), "/tikvpb.Tikv/KvGet", nil))
}
