package expr

import (
	"bytes"
	"context"
	"maps"
	"runtime/metrics"
	"slices"
	"testing"
	"time"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/internal/charge"
)

func allocatedBytes() int64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

// chargedCall is a call in a statement with a given amount of memory.
type chargedCall struct {
	allocated, charged int64
	result             int // its size, or -1 if the call has failed
}

func (f testedFunction) callWithin(t *testing.T, args []argument, text *tipb.FieldType, memory int64) chargedCall {
	others := statementMemory - memory
	account, buffers := &callCost{charged: others}, new(Buffers)
	buffers.Init(account)
	x, batch := f.compile(t, args, text, &Context{
		Flags: dag.FlagTruncateAsWarning | dag.FlagOverflowAsWarning | dag.FlagMySQLErrors, Warnings: new(Warnings),
		Memory: account, Buffers: buffers, Now: func() time.Time { return time.Unix(1e9, 0) }, Random: func() uint64 { return 42 },
		Err: func() error {
			if account.checks++; account.checks > 1 {
				return context.Canceled
			}
			return nil
		},
	})
	if x == nil {
		return chargedCall{result: -1}
	}
	before := allocatedBytes()
	out, err := x.Eval(batch)
	call := chargedCall{allocatedBytes() - before, account.charged - others, -1}
	if err == nil {
		call.result = bytesOf(out)
	}
	buffers.Release()
	require.Equal(t, others, account.charged)
	return call
}

// In a statement without memory, every function allocates at most a few times its arguments, however long its result would be.
func TestEveryFunctionChargesBeforeItAllocates(t *testing.T) {
	const copies, always = 3, 24 * charge.Free // arguments below charge.Free have no meter
	s, all, text := newSamples(t, charge.Free+1000), allFunctions(), ft(t, "varchar")
	s.large['i'] = append(s.large['i'], s.integer(4_000_000))
	for _, name := range slices.Sorted(maps.Keys(all)) {
		f := all[name]
		works := func(args []argument) bool { return f.callWithin(t, args, text, 0).result >= 0 }
		for _, letters := range f.typeLists() {
			for _, args := range s.argumentLists(letters, works) {
				allowed, names := int64(always+fixedBytes[f.sig]), []string{}
				for _, a := range args {
					allowed, names = allowed+copies*int64(a.bytes), append(names, a.name)
				}
				if f.callWithin(t, args, text, 0).allocated > allowed { // tables and pools are filled once
					assert.LessOrEqual(t, f.callWithin(t, args, text, 0).allocated, allowed, "%s%v", name, names)
				}
			}
		}
	}
}

func TestLongResultStaysCharged(t *testing.T) {
	s, all := newSamples(t, 0), allFunctions()
	long := s.text(fill("a'", 1<<20))
	for sig, args := range map[tipb.ScalarFuncSig][]argument{
		tipb.ScalarFuncSig_Repeat: {s.text("ab"), s.integer(1 << 20)}, tipb.ScalarFuncSig_UpperUTF8: {long},
		tipb.ScalarFuncSig_Quote: {long}, tipb.ScalarFuncSig_Concat: {long, long, long},
	} {
		call := all[sig.String()].callWithin(t, args, ft(t, "varchar"), statementMemory)
		require.GreaterOrEqual(t, call.result, 1<<20, sig)
		require.GreaterOrEqual(t, call.charged, int64(call.result-64), sig)
		require.Less(t, call.charged, int64(2*call.result), sig)
	}
}

// Expressions that exist together add up. Those that replace each other, as in a correlated subquery, do not.
func TestBuffersOfReplacedExpressions(t *testing.T) {
	const size = 1 << 20
	s, repeat := newSamples(t, 0), allFunctions()[tipb.ScalarFuncSig_Repeat.String()]
	account, buffers := new(callCost), new(Buffers)
	buffers.Init(account)
	ctx := &Context{Buffers: buffers}
	for range 5 {
		args := []argument{s.text("a"), s.integer(size)}
		first, batch := repeat.compile(t, args, ft(t, "varchar"), ctx)
		second, _ := repeat.compile(t, args, ft(t, "varchar"), ctx)
		for _, x := range []Expr{first, second, first} {
			_, err := x.Eval(batch)
			require.NoError(t, err)
		}
		require.EqualValues(t, 2*size, account.charged)
	}
	buffers.Release()
	require.Zero(t, account.charged)
}

// A long string is converted in pieces, which must not divide its characters.
func TestCaseOfLongStrings(t *testing.T) {
	for _, unit := range []string{"a", "aé", "éж€x", "𐐨a", "a\x80\x80\x80\x80\x80\x80é"} {
		const n = 100_000
		require.True(t, bytes.Equal(bytes.Repeat(upperText(nil, []byte(unit)), n), upperText(nil, bytes.Repeat([]byte(unit), n))), unit)
	}
}
