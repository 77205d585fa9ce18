package expr

import (
	"errors"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/wasm"
)

// wasmNode calls a WebAssembly function once per batch. The guest sees only the selected rows.
type wasmNode struct {
	ft       *tipb.FieldType
	function *wasm.Scalar
	args     []node
	dense    []vec // the selected rows of each argument
	arrays   []arrow.Array
	views    []column.RowView
	results  *column.Builder
	packed   vec // a view of results
	out      vec
}

func buildWasmCall(call *callSite) (node, error) {
	description, ok := call.args[0].(*constNode)
	if !ok {
		return nil, errors.New("expr: the description of a WebAssembly function must be a constant")
	}
	f, err := wasm.ParseFunction(description.out.str(0))
	if err != nil {
		return nil, err
	}
	ft, args := call.expr.FieldType, call.args[1:]
	if column.KindOf(ft) != column.KindOf(f.Returns) || evalType(ft) != evalType(f.Returns) || isEnum(ft) {
		return nil, errors.New("expr: the field type of a WebAssembly call is not the function's result type")
	}
	n := &wasmNode{
		ft: ft, args: args, results: column.NewBuilder(f.Returns, 0),
		dense: make([]vec, len(args)), arrays: make([]arrow.Array, len(args)), views: make([]column.RowView, len(args)),
	}
	types := make([]*tipb.FieldType, len(args))
	for k, arg := range args {
		types[k] = arg.typ()
	}
	n.packed.scale, n.out.scale = scaleOf(ft), scaleOf(ft)
	n.function, err = wasm.NewScalar(f, types, call.ctx.Wasm)
	return n, err
}

func (w *wasmNode) typ() *tipb.FieldType { return w.ft }

func (w *wasmNode) eval(in *input) (*vec, error) {
	for k, arg := range w.args {
		v, err := arg.eval(in)
		if err != nil {
			return nil, err
		}
		if in.sel != nil || v.isConst() {
			if err := w.dense[k].gather(v, in.rowset); err != nil {
				return nil, err
			}
			v = &w.dense[k]
		}
		w.arrays[k] = v.array(in.len(), &w.views[k])
	}
	w.results.Reset()
	if err := w.function.Call(w.arrays, in.len(), w.results); err != nil {
		return nil, err
	}
	w.packed.read(w.results.Array(), w.results.Kind)
	if in.sel == nil {
		return &w.packed, nil
	}
	w.out.reset(w.packed.kind, in.n)
	for k, row := range in.sel {
		w.out.copyEntry(int(row), &w.packed, k)
	}
	w.out.finish(in.n)
	return &w.out, nil
}

// gather makes v the given rows of src, without gaps.
func (v *vec) gather(src *vec, rows rowset) error {
	n := rows.len()
	if src.isConst() && n*len(src.data) > maxBatchBytes {
		return tooLarge()
	}
	v.reset(src.kind, n)
	v.scale = src.scale
	for k := range n {
		v.copyEntry(k, src, rows.at(k))
	}
	v.finish(n)
	return nil
}
