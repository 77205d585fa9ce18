package expr

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/value"
)

// These tests call every function of the registry with large arguments. A call may allocate a fixed multiple of its arguments and
// its result, and must charge the statement for anything beyond. A call whose work is not linear must end with its query.

var argumentBytes = flag.Int("argument-bytes", 0, "size of large arguments; if set, the CPU time of each call is checked too")

const (
	sampleArgumentBytes = 16 << 10
	// allocatedPerByte and allocatedPerCharged include garbage: a slice that grows by appending allocates five times its size.
	allocatedPerByte, allocatedPerCharged, allocatedAlways = 20, 4, 256 << 10
	// statementMemory is the query-memory-limit of a process with 1 GiB.
	statementMemory = 216 << 20
	// A call may run for cpuAlways, and cpuPerByte for its arguments and result, without asking whether its query has ended.
	cpuAlways, cpuPerByte = time.Second, 400 * time.Nanosecond
)

// testedFunction is a signature, or one of the spatial functions that share a signature.
type testedFunction struct {
	function
	sig         tipb.ScalarFuncSig
	spatialName string
}

func allFunctions() map[string]testedFunction {
	all := map[string]testedFunction{}
	for sig, fn := range registry() {
		if sig != SigSpatial {
			all[sig.String()] = testedFunction{function: *fn, sig: sig}
		}
	}
	for name, def := range SpatialFunctions() {
		all[name] = testedFunction{function{spec: def.Args + ":x"}, SigSpatial, name}
	}
	return all
}

// callCost has the resources that one call has used. It is also the call's memory account.
type callCost struct {
	compiled                 bool
	err                      error
	excess                   string // describes a call that has allocated too much
	bytes                    int    // of the arguments and the result
	allocated, charged, peak int64
	checks                   int           // whether the query has ended
	uninterrupted            time.Duration // the most CPU time between two checks
}

func (c *callCost) Grow(n int64) error {
	if c.charged+n > statementMemory {
		return value.Errorf(value.CodeMemoryQuota, "over the limit")
	}
	c.charged += n
	c.peak = max(c.peak, c.charged)
	return nil
}

func (c *callCost) Shrink(n int64) { c.charged -= n }

func cpuTime(t *testing.T) time.Duration {
	var usage syscall.Rusage
	require.NoError(t, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano())
}

// compile returns the call with the first type of result that fits, or nil.
func (f testedFunction) compile(t *testing.T, args []argument, text *tipb.FieldType, ctx *Context) (Expr, column.Batch) {
	e, batch := call(f.sig, nil), column.Batch{Rows: 1}
	if f.spatialName != "" {
		e.Children = append(e.Children, strConst(f.spatialName, text))
	}
	var types []*tipb.FieldType
	for k, a := range args {
		if types = append(types, a.typ); a.isText() {
			types[k] = text
		}
		e.Children, batch.Cols = append(e.Children, colRef(k)), append(batch.Cols, a.column)
		if a.constant != "" {
			e.Children[k] = strConst(a.constant, text)
		}
	}
	for _, result := range []string{"varchar", "jsonparse", "bigint", "double", "decimal(30,4)", "datetime(6)", "time(6)", "vector"} {
		if e.FieldType = ft(t, result); result == "varchar" || e.FieldType.Tp == column.TypeLongLong {
			e.FieldType.Collate, e.FieldType.Charset = text.Collate, text.Charset
		}
		if x, err := Compile(e, types, ctx); err == nil {
			return x, batch
		}
	}
	return nil, batch
}

// measure evaluates a call whose query ends after the given number of checks, and checks its cost.
func (f testedFunction) measure(t *testing.T, args []argument, text *tipb.FieldType, size, checks int) *callCost {
	c, since := new(callCost), time.Duration(0)
	lap := func() {
		if *argumentBytes > 0 {
			now := cpuTime(t)
			c.uninterrupted, since = max(c.uninterrupted, now-since), now
		}
	}
	x, batch := f.compile(t, args, text, &Context{
		Flags: dag.FlagTruncateAsWarning | dag.FlagOverflowAsWarning | dag.FlagMySQLErrors, Warnings: new(Warnings), Memory: c,
		MaxAllowedPacket: uint64(max(3*size, 1024)), Now: func() time.Time { return time.Unix(1e9, 0) },
		Random: func() uint64 { return 42 },
		Err: func() error {
			if lap(); c.checks >= checks {
				return context.Canceled
			}
			c.checks++
			return nil
		},
	})
	if c.compiled = x != nil; !c.compiled {
		return c
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	c.uninterrupted, since = 0, cpuTime(t)
	result, err := x.Eval(batch)
	lap()
	runtime.ReadMemStats(&after)
	c.err, c.allocated = err, int64(after.TotalAlloc-before.TotalAlloc)
	var names []string
	for _, a := range args {
		c.bytes, names = c.bytes+a.bytes, append(names, a.name)
	}
	if err == nil {
		c.bytes += bytesOf(result)
	}
	call := fmt.Sprintf("(%s) in collation %d, with %d bytes", strings.Join(slices.Compact(names), ", "), text.Collate, c.bytes)
	assert.Zero(t, c.charged, call)
	if c.uninterrupted > cpuAlways+cpuPerByte*time.Duration(c.bytes)+cpuOfOverlay(f.spatialName) {
		t.Errorf("%s: cannot be interrupted for %v", call, c.uninterrupted)
	}
	allowed := int64(allocatedPerByte*c.bytes+allocatedAlways+fixedBytes[f.sig]) + allocatedPerCharged*c.peak
	if c.allocated > allowed {
		c.excess = fmt.Sprintf("%s: allocates %d, and charges %d", call, c.allocated, c.peak)
	}
	return c
}

// cpuOfOverlay allows for an overlay or a validation. The library cannot be interrupted in these, so their size is limited.
func cpuOfOverlay(spatialName string) time.Duration {
	const names = "st_contains st_within st_equals st_touches st_crosses st_overlaps st_union st_intersection st_difference " +
		"st_symdifference st_isvalid st_validate"
	if slices.Contains(strings.Fields(names), spatialName) {
		return 30 * time.Second
	}
	return 0
}

// fixedBytes has the functions with large tables.
var fixedBytes = map[tipb.ScalarFuncSig]int{tipb.ScalarFuncSig_Compress: 1 << 20}

// argumentLists returns the calls to try for one list of types. In each, one argument or all of its type are large. The others are
// the first small values with which the function works.
func (s *samples) argumentLists(letters string, works func([]argument) bool) (lists [][]argument) {
	for _, small := range s.small {
		var base []argument
		for _, letter := range []byte(letters) {
			base = append(base, small[letter])
		}
		if lists == nil {
			lists = [][]argument{base}
		}
		if works(base) {
			lists[0] = base
			break
		}
	}
	for k, letter := range []byte(letters) {
		for _, large := range s.large[letter] {
			list := slices.Clone(lists[0])
			list[k] = large
			lists = append(lists, slices.Clone(list))
			if strings.IndexByte(letters, letter) == k && strings.Count(letters, string(letter)) > 1 {
				for other := range list {
					if letters[other] == letter {
						list[other] = large
					}
				}
				lists = append(lists, list)
			}
		}
	}
	return lists
}

// typeLists returns the types of the arguments for the fewest and the most arguments, of those up to seven.
func (f testedFunction) typeLists() (lists []string) {
	var counts []int
	for n := range 8 {
		if f.accepts(n) && (n <= 3 || !strings.Contains(f.spec, "*")) {
			counts = append(counts, n)
		}
	}
	if !strings.Contains(f.spec, "x*") { // these check the count themselves
		counts = []int{counts[0], counts[len(counts)-1]}
	}
	for _, n := range counts {
		for _, anything := range []string{"ss", "js", "sj", "jj", "ii"} {
			letters := make([]byte, n)
			for k := range letters {
				letter := f.letter(k)
				if letters[k] = byte(letter); letter == etAny {
					letters[k] = anything[k%2]
				}
			}
			lists = append(lists, string(letters))
		}
	}
	slices.Sort(lists)
	return slices.Compact(lists)
}

func TestEveryFunctionWithLargeArguments(t *testing.T) {
	size := max(*argumentBytes, sampleArgumentBytes)
	checks := 2 + size/sampleArgumentBytes
	general, all := newSamples(t, size), allFunctions()
	patterns := newSamples(t, size/16) // a search takes the product of the sizes, and ten signatures share it
	collations := []*tipb.FieldType{ft(t, "varchar"), ft(t, "varchar@-255"), ft(t, "varbinary")}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		t.Run(name, func(t *testing.T) {
			f, s, succeeded := all[name], general, false
			if strings.HasPrefix(name, "Regexp") && *argumentBytes == 0 {
				s = patterns
			}
			run := func(args []argument, text *tipb.FieldType) bool {
				c := f.measure(t, args, text, size, checks)
				if c.excess != "" { // the tables of a collation and the pools are filled once
					c = f.measure(t, args, text, size, checks)
				}
				if c.excess != "" {
					t.Error(c.excess)
				}
				return c.compiled && c.err == nil
			}
			lists := s.special(f)
			for _, letters := range f.typeLists() {
				lists = append(lists, s.argumentLists(letters, func(args []argument) bool { return run(args, collations[0]) })...)
			}
			for i, args := range lists {
				for k, text := range collations {
					if k == i%len(collations) || *argumentBytes > 0 && slices.ContainsFunc(args, argument.isText) {
						succeeded = run(args, text) || succeeded
					}
				}
			}
			if _, exempt := notCalled[f.sig]; succeeded == exempt {
				t.Errorf("succeeded: %v, listed in notCalled: %v; add arguments that work to samples.special", succeeded, exempt)
			}
		})
	}
}

// notCalled has the functions that need more than arguments, and says why they need no test here.
var notCalled = map[tipb.ScalarFuncSig]string{
	SigWasmCall: "package wasm limits the fuel and the memory of a call",

	tipb.ScalarFuncSig_GetVar: "the session does the work", tipb.ScalarFuncSig_SetVar: "the session does the work",
	tipb.ScalarFuncSig_Lock: "the session does the work", tipb.ScalarFuncSig_GetParamString: "the session does the work",
	SigSubquery: "the query does the work",
}

// The work of each of these calls is the product of the sizes of its arguments, or more.
func TestCostlyCallsEndWithTheirQuery(t *testing.T) {
	const size = 128 << 10
	s, all := newSamples(t, 0), allFunctions()
	for name, calls := range s.costly(size) {
		t.Run(name, func(t *testing.T) {
			require.Contains(t, all, name)
			for i, args := range calls {
				// One check follows each long row, so only a call that checks while it runs gets to the third.
				c := all[name].measure(t, args, ft(t, "varchar@-255"), math.MaxInt32/4, 2)
				require.True(t, c.compiled, "call %d", i)
				require.ErrorIs(t, c.err, context.Canceled, "call %d", i)
			}
		})
	}
}

// A call is refused before it allocates a result that is too large, or working memory that the statement does not have.
func TestOversizedCallsAreRefused(t *testing.T) {
	s, all := newSamples(t, 0), allFunctions()
	for name, args := range s.oversized() {
		t.Run(name, func(t *testing.T) {
			require.Contains(t, all, name)
			c := all[name].measure(t, args, ft(t, "varchar"), 1<<20, math.MaxInt)
			refusal, ok := errors.AsType[*value.Error](c.err)
			require.True(t, ok, "%v", c.err)
			require.EqualValues(t, value.CodeMemoryQuota, refusal.Code, refusal.Message)
			require.Less(t, c.allocated, int64(statementMemory/4))
		})
	}
}

// Parsing takes linear time, but that is seconds for the longest text.
func TestParsingOfJSONEndsWithItsQuery(t *testing.T) {
	s, all := newSamples(t, 0), allFunctions()
	args := []argument{s.text("[" + fill("{},", 4*meterInterval) + "1]")}
	for _, sig := range []tipb.ScalarFuncSig{tipb.ScalarFuncSig_CastStringAsJson, tipb.ScalarFuncSig_JsonValidStringSig} {
		require.ErrorIs(t, all[sig.String()].measure(t, args, ft(t, "varchar"), 0, 2).err, context.Canceled, sig)
	}
}

func TestLargeConstantIsComputedOnceAndNotCopied(t *testing.T) {
	const size = 8 * CopiedBytesMax
	text := ft(t, "varbinary")
	e := call(tipb.ScalarFuncSig_CastStringAsJson, ft(t, "jsonparse"), strConst("["+fill("null,", size)+"1]", text))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := EvalConst(e, nil)
	runtime.ReadMemStats(&after)
	require.NoError(t, err)
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(5*size/2), "the result and its entries are as large as the text")
}
