package coprocessor

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/raw"
)

// ServeFunctions lets requests call WebAssembly functions. The catalog needs a client of the whole cluster, which exists only after
// the stores have started.
func (e *Endpoint) ServeFunctions(c wasm.Catalog) { e.functions.Store(&c) }

var errNoFunctions = errors.New("this store does not serve WebAssembly functions yet")

func (e *Endpoint) module(ctx context.Context, digest string) ([]byte, error) {
	c := e.functions.Load()
	if c == nil {
		return nil, errNoFunctions
	}
	return (*c).Module(ctx, digest)
}

func (e *Endpoint) wasmEnv(ctx context.Context, memory *executor.Memory) wasm.Env {
	return wasm.Env{Context: ctx, Cache: e.opts.Modules, Source: e.wasm.Source, Memory: memory, LongCall: e.wasm.LongCall}
}

// RunPlugin answers RawCoprocessor. The request names an aggregate function of (key, value) or (key, value, data), which is applied
// to the raw keys of its ranges. The response has the result as text, and no data for NULL.
func (e *Endpoint) RunPlugin(ctx context.Context, req *kvrpcpb.RawCoprocessorRequest) (*kvrpcpb.RawCoprocessorResponse, error) {
	resp := new(kvrpcpb.RawCoprocessorResponse)
	err := executor.Guarded(func() (err error) {
		resp.Data, err = e.runPlugin(ctx, req)
		return err
	})
	var region *storage.RegionError
	switch {
	case err == nil:
	case errors.As(err, &region):
		resp.RegionError = region.Pb
	case ctx.Err() != nil:
		return nil, ctx.Err()
	default:
		resp.Error = err.Error()
	}
	return resp, nil
}

func (e *Endpoint) findPlugin(ctx context.Context, req *kvrpcpb.RawCoprocessorRequest) (*wasm.Function, error) {
	var f *wasm.Function
	if db, name, ok := strings.Cut(req.CoprName, "."); ok {
		c := e.functions.Load()
		if c == nil {
			return nil, errNoFunctions
		}
		var err error
		if f, err = (*c).Function(ctx, db, name); err != nil {
			return nil, err
		}
	}
	switch version := req.CoprVersionReq; {
	case f == nil:
		return nil, fmt.Errorf("No registered coprocessor with name '%s'", req.CoprName) //nolint:staticcheck // TiKV's message
	case version != "" && version != "*" && version != "sha256:"+f.Module:
		return nil, fmt.Errorf("the version of %s is sha256:%s, not %s", f.Name, f.Module, version)
	case !f.Aggregate || len(f.Params) < 2 || len(f.Params) > 3:
		return nil, fmt.Errorf("%s is not an aggregate function of (key, value) or (key, value, data)", f.Name)
	case len(f.Params) == 2 && len(req.Data) > 0:
		return nil, fmt.Errorf("%s has no parameter for the request's data", f.Name)
	}
	return f, nil
}

func (e *Endpoint) runPlugin(ctx context.Context, req *kvrpcpb.RawCoprocessorRequest) (_ []byte, err error) {
	f, err := e.findPlugin(ctx, req)
	if err != nil {
		return nil, err
	}
	if e.opts.Raw == nil || len(req.Ranges) == 0 {
		return nil, errors.New("a plug-in needs ranges of raw keys")
	}
	for i, r := range req.Ranges[1:] {
		if end := req.Ranges[i].GetEndKey(); len(end) == 0 || string(r.GetStartKey()) < string(end) {
			return nil, errors.New("key ranges must ascend and not overlap")
		}
	}
	scan, err := e.newPluginScan(ctx, f, req)
	if err != nil {
		return nil, err
	}
	defer scan.slot.Release()
	reader, err := e.opts.Raw.NewReader(ctx, req.Context, req.Ranges[0].GetStartKey(), req.Ranges[len(req.Ranges)-1].GetEndKey())
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, reader.Close()) }()
	for _, r := range req.Ranges {
		if err := scan.addRange(ctx, reader, r); err != nil {
			return nil, err
		}
	}
	result, err := scan.state.Final(0, 1)
	if err != nil || result.IsNull(0) {
		return nil, err
	}
	return datum.FromColumn(result, 0, f.Returns).AppendText(nil, f.Returns), nil
}

// pluginScan feeds pairs to the aggregate function of a RawCoprocessor request.
type pluginScan struct {
	state  *wasm.Aggregate
	args   []*column.Builder
	data   []byte
	groups []uint32 // all 0
	slot   *scheduler.Slot
}

// pluginBatchBytes is the size of the arguments at which a batch ends.
const pluginBatchBytes = 1 << 20

func (e *Endpoint) newPluginScan(
	ctx context.Context, f *wasm.Function, req *kvrpcpb.RawCoprocessorRequest,
) (s *pluginScan, err error) {
	s = &pluginScan{data: req.Data, groups: make([]uint32, column.BatchSize)}
	var types []*tipb.FieldType
	for range f.Params {
		ft := &tipb.FieldType{Tp: column.TypeLongBlob}
		types, s.args = append(types, ft), append(s.args, column.NewBuilder(ft, 0))
	}
	if s.state, err = wasm.NewAggregate(f, types, false, new(e.wasmEnv(ctx, e.opts.Memory.Query(e.memoryMax.Load())))); err != nil {
		return nil, err
	}
	s.state.Resize(1)
	s.slot, err = e.acquire(ctx, req.Context)
	return s, err
}

func (s *pluginScan) addRange(ctx context.Context, reader *raw.Reader, r *kvrpcpb.KeyRange) error {
	if len(r.GetEndKey()) > 0 && string(r.GetStartKey()) > string(r.GetEndKey()) {
		return errors.New("a key range ends before its start")
	}
	if err := reader.Seek(r.GetStartKey(), r.GetEndKey(), false); err != nil {
		return err
	}
	for size := 0; ; {
		key, val, ok, err := reader.Next()
		if err != nil {
			return err
		}
		if !ok {
			return s.flush(ctx)
		}
		for i, b := range s.args {
			b.AppendBytes([...][]byte{key, val, s.data}[i])
		}
		if size += len(key) + len(val) + len(s.data); size >= pluginBatchBytes || s.args[0].Len() == len(s.groups) {
			if err := s.flush(ctx); err != nil {
				return err
			}
			size = 0
		}
	}
}

func (s *pluginScan) flush(ctx context.Context) error {
	arrays := make([]arrow.Array, len(s.args))
	for i, b := range s.args {
		arrays[i] = b.Array()
	}
	if err := s.state.Update(s.groups[:s.args[0].Len()], arrays); err != nil {
		return err
	}
	for _, b := range s.args {
		b.Reset()
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	return s.slot.Yield(ctx)
}
