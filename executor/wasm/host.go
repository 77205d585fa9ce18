package wasm

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"github.com/scree-db/scree/executor/wasm/meter"
	"github.com/scree-db/scree/internal/overload"
)

const (
	// fuelPerSlice is how much a guest computes before the host looks for cancellation: about a millisecond.
	fuelPerSlice = 1 << 20
	// longCallSlices is the number of slices after which a call counts as long; see Env.LongCall.
	longCallSlices = 64
	// outputMax is how much of the guest's standard output and error is kept for the message of a trap.
	outputMax = 256
)

// WASI error numbers.
const (
	errnoSuccess      = 0
	errnoBadFile      = 8
	errnoFault        = 21
	errnoNotSupported = 52
)

var errStackOverflow = errors.New("stack overflow")

// instanceKey is the context key of the instance that calls a host function.
type instanceKey struct{}

// hostFunction reads its parameters from stack, and leaves its result in stack[0].
type hostFunction func(in *instance, memory api.Memory, stack []uint64)

// Call implements api.GoModuleFunction. Every host function is a point at which the guest can be stopped.
func (f hostFunction) Call(ctx context.Context, m api.Module, stack []uint64) {
	in := ctx.Value(instanceKey{}).(*instance)
	if err := overload.Checkpoint(in.env.Context); err != nil {
		in.abort(err)
	}
	f(in, m.Memory(), stack)
}

// wasiFunctions are those that language runtimes need in order to start. They reveal nothing about the host. The key of each is its
// name, and the value has its number of parameters.
var wasiFunctions = map[string]struct {
	params int
	call   hostFunction
}{
	"args_sizes_get":    {2, emptyList},
	"environ_sizes_get": {2, emptyList},
	"args_get":          {2, returns(errnoSuccess)},
	"environ_get":       {2, returns(errnoSuccess)},
	"sched_yield":       {0, returns(errnoSuccess)},
	"fd_prestat_get":    {2, returns(errnoBadFile)},
	"fd_fdstat_get":     {2, returns(errnoBadFile)},
	"clock_time_get":    {3, logicalClock},
	"poll_oneoff":       {4, noEvents},
	"random_get":        {2, zeroBytes},
	"fd_write":          {4, captureOutput},
}

// linkHost provides the imports of a module. WASI functions that are not in wasiFunctions fail with ENOSYS.
func linkHost(ctx context.Context, r wazero.Runtime, imports []api.FunctionDefinition) error {
	i32 := []api.ValueType{api.ValueTypeI32}
	host, wasi := r.NewHostModuleBuilder(meter.HostModule), r.NewHostModuleBuilder(meter.WASIModule)
	host.NewFunctionBuilder().WithGoModuleFunction(hostFunction(refuel), i32, i32).Export(meter.Refuel)
	for _, f := range imports {
		from, name, _ := f.Import()
		call := returns(errnoNotSupported)
		switch known, ok := wasiFunctions[name]; {
		case from != meter.WASIModule:
			continue
		case name == "proc_exit" && len(f.ParamTypes()) == 1:
			call = exit
		case !slices.Equal(f.ResultTypes(), i32) || ok && len(f.ParamTypes()) != known.params:
			return fmt.Errorf("import %.64q has the wrong type", name)
		case ok:
			call = known.call
		}
		wasi.NewFunctionBuilder().WithGoModuleFunction(call, f.ParamTypes(), f.ResultTypes()).Export(name)
	}
	_, hostErr := host.Instantiate(ctx)
	_, wasiErr := wasi.Instantiate(ctx)
	return errors.Join(hostErr, wasiErr)
}

func refuel(in *instance, _ api.Memory, stack []uint64) {
	if api.DecodeI32(stack[0]) < 0 {
		in.abort(errStackOverflow)
	}
	if in.failure != nil { // memory was refused
		in.abort(in.failure)
	}
	if in.slices++; in.slices == longCallSlices && in.env.LongCall != nil {
		in.endLongCall = in.env.LongCall()
	}
	stack[0] = fuelPerSlice
}

func exit(in *instance, _ api.Memory, stack []uint64) {
	in.abort(fmt.Errorf("exit with status %d", api.DecodeI32(stack[0])))
}

func returns(errno uint64) hostFunction {
	return func(_ *instance, _ api.Memory, stack []uint64) { stack[0] = errno }
}

func errnoOf(ok bool) uint64 {
	if ok {
		return errnoSuccess
	}
	return errnoFault
}

func emptyList(_ *instance, memory api.Memory, stack []uint64) {
	stack[0] = errnoOf(memory.WriteUint32Le(uint32(stack[0]), 0) && memory.WriteUint32Le(uint32(stack[1]), 0))
}

// logicalClock advances by a microsecond with each reading. Go's runtime requires a clock that moves.
func logicalClock(in *instance, memory api.Memory, stack []uint64) {
	in.clock += 1000
	stack[0] = errnoOf(memory.WriteUint64Le(uint32(stack[2]), in.clock))
}

// noEvents returns at once, a logical millisecond later. Go's runtime sleeps before it prints a panic.
func noEvents(in *instance, memory api.Memory, stack []uint64) {
	in.clock += 1e6
	stack[0] = errnoOf(memory.WriteUint32Le(uint32(stack[3]), 0))
}

// zeroBytes serves the seeds of hash tables.
func zeroBytes(_ *instance, memory api.Memory, stack []uint64) {
	buffer, ok := memory.Read(uint32(stack[0]), uint32(stack[1]))
	clear(buffer)
	stack[0] = errnoOf(ok)
}

// captureOutput writes the first non-empty buffer of a list, which is a valid short write.
func captureOutput(in *instance, memory api.Memory, stack []uint64) {
	const stdout, stderr, entryBytes, entriesMax = 1, 2, 8, 1024
	if fd := uint32(stack[0]); fd != stdout && fd != stderr {
		stack[0] = errnoBadFile
		return
	}
	var text []byte
	list, ok := memory.Read(uint32(stack[1]), min(uint32(stack[2]), entriesMax)*entryBytes)
	for ; ok && len(list) > 0 && len(text) == 0; list = list[entryBytes:] {
		text, ok = memory.Read(binary.LittleEndian.Uint32(list), binary.LittleEndian.Uint32(list[4:]))
	}
	in.output = append(in.output, text[:min(len(text), outputMax-len(in.output))]...)
	stack[0] = errnoOf(ok && memory.WriteUint32Le(uint32(stack[3]), uint32(len(text))))
}
