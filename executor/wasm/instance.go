package wasm

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"

	"github.com/scree-db/scree/executor/wasm/meter"
)

// Account is the memory account of a query.
type Account interface {
	Grow(bytes int64) error
	Shrink(bytes int64)
}

// Env holds the resources that a query provides to its functions. Goroutines of the query may share it.
type Env struct {
	// Context stops running guests when it ends.
	Context context.Context
	Cache   *Cache
	Source  Source
	// Memory is charged with an instance's memory for the duration of a call.
	Memory Account
	// LongCall, if not nil, is called when a guest has computed for tens of milliseconds without returning. The function that it
	// returns is called when the guest has.
	LongCall func() (end func())
}

// instance is an instantiated module. One goroutine uses it at a time.
type instance struct {
	module      *module
	ctx         context.Context // leads host functions to the instance
	guest       api.Module
	memory      linearMemory
	alloc, call api.Function
	stack       api.MutableGlobal
	operands    [1]uint64
	clock       uint64

	// The remaining fields describe the current call.

	env         *Env
	charged     int64
	slices      int
	endLongCall func()
	output      []byte
	failure     error // why the host stopped the guest
}

// withInstance lends an instance of a module to use. An instance is reused only if use succeeds.
func (e *Env) withInstance(digest string, use func(*instance) error) (err error) {
	m, err := e.Cache.module(e.Context, digest, e.Source)
	if err != nil {
		return err
	}
	in := e.Cache.takeIdle(m)
	if in == nil {
		in = &instance{module: m}
	}
	in.env = e
	defer func() {
		in.endCall()
		dropped := []*instance{in}
		if err == nil {
			dropped = e.Cache.putIdle(in)
		}
		for _, in := range dropped {
			err = errors.Join(err, in.close())
		}
	}()
	if err := in.charge(max(m.initialSize, in.memory.size())); err != nil {
		return err
	}
	if in.guest == nil {
		if err := in.start(); err != nil {
			return err
		}
	}
	return use(in)
}

func (in *instance) start() error {
	in.ctx, in.memory.owner = context.WithValue(context.Background(), instanceKey{}, in), in
	ctx := experimental.WithMemoryAllocator(in.ctx, &in.memory)
	config := wazero.NewModuleConfig().WithName("").WithStartFunctions(exportInitialize)
	guest, err := in.module.runtime.InstantiateModule(ctx, in.module.compiled, config)
	if err != nil {
		return in.explain(err)
	}
	in.guest, in.alloc, in.call = guest, guest.ExportedFunction(exportAlloc), guest.ExportedFunction(exportCall)
	in.stack = guest.ExportedGlobal(meter.StackGlobal).(api.MutableGlobal)
	return nil
}

func (in *instance) close() error {
	if in.guest == nil {
		return nil
	}
	return in.guest.Close(in.ctx)
}

func (in *instance) endCall() {
	if in.endLongCall != nil {
		in.endLongCall()
	}
	in.env.Memory.Shrink(in.charged)
	in.env, in.charged, in.slices, in.endLongCall, in.output = nil, 0, 0, nil, nil
}

// charge raises the call's memory charge to total.
func (in *instance) charge(total int64) error {
	if total > in.charged {
		if err := in.env.Memory.Grow(total - in.charged); err != nil {
			return err
		}
		in.charged = total
	}
	return nil
}

// invoke calls an exported function.
func (in *instance) invoke(f api.Function, argument uint32) (uint32, error) {
	in.stack.Set(meter.StackBytes)
	in.operands[0] = uint64(argument)
	if err := f.CallWithStack(in.ctx, in.operands[:]); err != nil || in.failure != nil {
		return 0, in.explain(err)
	}
	return uint32(in.operands[0]), nil
}

// abort unwinds the guest from within a host function. wazero recovers the panic.
func (in *instance) abort(cause error) {
	if in.failure == nil {
		in.failure = cause
	}
	panic(cause)
}

// explain returns the cause of a failed call, with the first line that the guest printed.
func (in *instance) explain(err error) error {
	if in.failure != nil {
		err = in.failure
	} else {
		err = errors.New(firstLine(err.Error())) // without the stack trace, whose functions have no names
	}
	if printed := firstLine(string(in.output)); printed != "" {
		return fmt.Errorf("%w, after printing %q", err, printed)
	}
	return err
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return line
}

// linearMemory is the memory of an instance, on Go's heap.
type linearMemory struct {
	owner  *instance
	buffer []byte
}

func (m *linearMemory) size() int64 { return int64(cap(m.buffer)) }

// Allocate implements experimental.MemoryAllocator.
func (m *linearMemory) Allocate(_, _ uint64) experimental.LinearMemory { return m }

// Reallocate implements experimental.LinearMemory. If the query's account refuses, the call fails even if the guest carries on.
func (m *linearMemory) Reallocate(size uint64) []byte {
	if m.buffer == nil || size > uint64(cap(m.buffer)) {
		capacity := max(int64(size), min(m.size()*3/2, meter.MemoryPagesMax*meter.PageBytes))
		if err := m.owner.charge(capacity); err != nil {
			m.owner.failure = err
			return nil
		}
		m.buffer = append(make([]byte, 0, capacity), m.buffer...)
	}
	m.buffer = m.buffer[:size]
	return m.buffer
}

// Free implements experimental.LinearMemory.
func (m *linearMemory) Free() { m.buffer = nil }
