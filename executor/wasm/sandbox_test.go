package wasm

import (
	"context"
	"encoding/binary"
	"math"
	"runtime"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/wasm/wasmtest"
)

// Modules that misbehave fail their own call, and leave nothing charged.

var (
	bigint = &tipb.FieldType{Tp: column.TypeLongLong}
	double = &tipb.FieldType{Tp: column.TypeDouble, Decimal: -1}
	text   = &tipb.FieldType{Tp: column.TypeLongBlob, Flen: -1, Charset: "utf8mb4"}
	blob   = &tipb.FieldType{Tp: column.TypeLongBlob, Flen: -1, Charset: "binary"}
)

type account struct{ used, limit int64 }

func (a *account) Grow(n int64) error {
	if a.used+n > a.limit {
		return value.Errorf(value.CodeMemoryQuota, "quota")
	}
	a.used += n
	return nil
}

func (a *account) Shrink(n int64) { a.used -= n }

func newEnv(t testing.TB, module []byte) *Env {
	memory := &account{limit: 1 << 30}
	t.Cleanup(func() { require.Zero(t, memory.used) })
	source := func(context.Context, string) ([]byte, error) { return module, nil }
	return &Env{Context: t.Context(), Cache: new(Cache), Source: source, Memory: memory}
}

// callOnce calls a function without parameters for one row.
func callOnce(env *Env, module []byte, returns *tipb.FieldType) (arrow.Array, error) {
	s, err := NewScalar(&Function{Name: "d.f", Module: Digest(module), Returns: returns}, nil, env)
	if err != nil {
		return nil, err
	}
	out := column.NewBuilder(returns, 0)
	if err := s.Call(nil, 1, out); err != nil {
		return nil, err
	}
	return out.Array(), nil
}

func requireCode(t *testing.T, err error, code uint16, message string) {
	t.Helper()
	coded := new(value.Error)
	require.ErrorAs(t, err, &coded)
	require.Equal(t, code, coded.Code, coded.Message)
	require.Contains(t, coded.Message, message)
}

func TestEndlessGuestsAreInterrupted(t *testing.T) {
	for name, code := range map[string][]byte{"loop": wasmtest.EndlessLoop, "recursion": wasmtest.TreeRecursion} {
		t.Run(name, func(t *testing.T) {
			module := wasmtest.Assemble(code)
			env, running, ended := newEnv(t, module), make(chan struct{}), false
			ctx, cancel := context.WithCancel(t.Context())
			env.Context, env.LongCall = ctx, func() func() {
				close(running)
				return func() { ended = true }
			}
			go func() {
				<-running
				runtime.GC() // never returns unless the guest can be preempted
				cancel()
			}()
			_, err := callOnce(env, module, bigint)
			require.ErrorIs(t, err, context.Canceled)
			require.True(t, ended)
		})
	}
}

func TestBulkOperationsConsumeFuel(t *testing.T) {
	module := wasmtest.Assemble(slices.Concat(wasmtest.FillMemory, wasmtest.Trap))
	env := newEnv(t, module)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	env.Context, env.LongCall = ctx, func() func() {
		cancel()
		return func() {}
	}
	_, err := callOnce(env, module, bigint)
	require.ErrorIs(t, err, context.Canceled)
}

func TestFailingGuests(t *testing.T) {
	nan := math.Float64bits(math.NaN())
	short := &tipb.FieldType{Tp: column.TypeVarchar, Flen: 1, Charset: "utf8mb4"}
	for _, c := range []struct {
		module  []byte
		returns *tipb.FieldType
		code    uint16
		message string
	}{
		{wasmtest.Assemble(wasmtest.Trap), bigint, CodeFailed, "d.f UDF failed; wasm error: unreachable"},
		{wasmtest.Assemble(wasmtest.Recursion), bigint, CodeFailed, "UDF failed; stack overflow"},
		{wasmtest.Assemble(wasmtest.GrowMemory), bigint, CodeFailed, "unreachable"},
		{wasmtest.Assemble(append(wasmtest.Const(-8), 0x0f)), bigint, CodeFailed, "outside the module's memory"},
		{wasmtest.Assemble(nil, 1, 0, 0, 20, 2, 'n'|'o'<<8), bigint, CodeFailed, "UDF failed; no"},
		{wasmtest.Assemble(nil, 0, 0, 0, 20, 16), bigint, CodeFailed, "16 bytes for 1 values"},
		{wasmtest.Assemble(nil, 0, 0, 0, 65532, 8), bigint, CodeFailed, "outside the module's memory"},
		{wasmtest.Assemble(nil, 0, 65536, 0, 20, 8), bigint, CodeFailed, "outside the module's memory"},
		{wasmtest.Assemble(nil, 0, 0, 20, 28, 1, 0, 2), text, CodeFailed, "exceed the data"},
		{wasmtest.Assemble(nil, 0, 0, 20, 28, 1, 1, 0), text, CodeFailed, "offsets descend"},
		{wasmtest.Assemble(nil, 0, 0, 20, 28, 1, 0, 1, 0xff), text, value.CodeWrongValueForField, "not valid UTF-8"},
		{wasmtest.Assemble(nil, 0, 0, 20, 28, 2, 0, 2, 'a'|'b'<<8), short, value.CodeDataTooLong, "too long"},
		{wasmtest.Assemble(nil, 0, 0, 0, 20, 8, uint32(nan), uint32(nan>>32)), double, value.CodeDataOutOfRangeCol, "out of range"},
		{wasmtest.Assemble(nil, 0, 0, 0, 20, 8, 128), &tipb.FieldType{Tp: column.TypeTiny}, value.CodeDataOutOfRangeCol, "result"},
		{wasmtest.Assemble(nil, 0, 0, 0, 20, 8, 0, 1<<30), &tipb.FieldType{Tp: column.TypeDate}, value.CodeDataOutOfRangeCol, "result"},
		{wasmtest.Assemble(slices.Concat(wasmtest.Const(0), []byte{0x24, 0})), bigint, CodeFailed, "global 0 does not exist"},
		{wasmtest.Assemble(slices.Concat(wasmtest.Const(0), []byte{0x21, 1})), bigint, CodeFailed, "local 1 does not exist"},
		{wasmtest.Assemble([]byte{0xfd, 12}), bigint, CodeFailed, "SIMD instructions are not supported"},
		{wasmtest.Assemble([]byte{0x1a}), bigint, CodeFailed, "invalid module"},
		{[]byte("\x00asm\x01\x00\x00\x00"), bigint, CodeFailed, "does not export memory"},
		{[]byte("\x00asm\x01\x00\x00\x00\x03\x05\xff\xff\xff\xff\x0f"), bigint, CodeFailed, "4294967295 functions exceed the limit"},
		{[]byte("\x00asm\x01\x00\x00\x00\x02\x07\x01\x01a\x01b\x00\x00"), bigint, CodeFailed, `"b" of "a" is not available`},
	} {
		_, err := callOnce(newEnv(t, c.module), c.module, c.returns)
		requireCode(t, err, c.code, c.message)
	}
}

func TestMemoryIsCharged(t *testing.T) {
	ignoresFailure := slices.Concat(wasmtest.Const(100), []byte{0x40, 0, 0x1a})
	for _, code := range [][]byte{wasmtest.GrowMemory, ignoresFailure} {
		module := wasmtest.Assemble(code, 0, 0, 0, 20, 8)
		env := newEnv(t, module)
		env.Memory.(*account).limit = 4 << 20
		_, err := callOnce(env, module, bigint)
		requireCode(t, err, value.CodeMemoryQuota, "quota")
	}
}

func TestModuleMustMatchDigest(t *testing.T) {
	_, err := callOnce(newEnv(t, wasmtest.Assemble(nil)), wasmtest.Assemble(wasmtest.Trap), bigint)
	requireCode(t, err, CodeFailed, "does not match its digest")
}

func TestCacheIsBounded(t *testing.T) {
	cache := new(Cache)
	for i := range uint32(2 * cachedModulesMax) {
		module := wasmtest.Assemble(slices.Concat(wasmtest.Const(63), []byte{0x40, 0, 0x1a}), 0, 0, 0, 20, 8, i)
		env := newEnv(t, module)
		env.Cache = cache
		result, err := callOnce(env, module, bigint)
		require.NoError(t, err)
		require.Equal(t, uint64(i), binary.LittleEndian.Uint64(result.Data().Buffers()[1].Bytes()))
	}
	require.Len(t, cache.modules, cachedModulesMax)
	require.Len(t, cache.idle, idleBytesMax/(4<<20))
}

// FuzzModule runs arbitrary modules, through the instrumenter, the compiler and the decoder of responses.
func FuzzModule(f *testing.F) {
	for _, code := range [][]byte{nil, wasmtest.EndlessLoop, wasmtest.TreeRecursion, wasmtest.Recursion, wasmtest.GrowMemory} {
		f.Add(wasmtest.Assemble(code, 0, 32, 20, 28, 1, 0, 1, 'a', 1))
	}
	f.Fuzz(func(t *testing.T, module []byte) {
		env := newEnv(t, module)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		env.Memory.(*account).limit = 4 << 20
		env.Context, env.LongCall = ctx, func() func() {
			cancel()
			return func() {}
		}
		if result, err := callOnce(env, module, text); err == nil {
			require.Equal(t, 1, result.Len())
		} else {
			require.NotContains(t, err.Error(), "runtime error")
		}
	})
}
