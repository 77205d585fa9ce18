// Package wasm runs user-defined functions in WebAssembly, a batch of rows per call. docs/reference/plugin-abi.md specifies the
// ABI.
//
//	Function ──► Env.Source ──► meter.Instrument ──► Cache: compiled module, idle instances
//	                                                    │ one instance for the duration of a call
//	columns ──► request in the guest's memory ──► scree_v1_call ──► result, validated and copied
//
// A guest holds no state that the host depends on: the states of aggregates are byte strings that go in and out with each call.
// They can therefore be spilled and sent like other values, and a failed instance is simply dropped.
package wasm

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"github.com/scree-db/scree/executor/wasm/meter"
)

// ModuleBytesMax is the size limit of a module. In base64 it must fit into one raft entry, for the binary log.
const ModuleBytesMax = 5 << 20

// Names that a module exports.
const (
	exportMemory     = "memory"
	exportInitialize = "_initialize" // optional
	exportAlloc      = "scree_v1_alloc"
	exportCall       = "scree_v1_call"
)

const (
	cachedModulesMax = 32
	// idleBytesMax bounds the memory of all idle instances, which is charged to no query.
	idleBytesMax = 64 << 20
)

// Digest returns the name under which a module is stored: its SHA-256 in hexadecimal.
func Digest(binary []byte) string {
	sum := sha256.Sum256(binary)
	return hex.EncodeToString(sum[:])
}

// Source returns the module with a digest.
type Source func(ctx context.Context, digest string) ([]byte, error)

// Cache holds compiled modules and idle instances. The zero value is ready, and it is safe for concurrent use. It needs no closing:
// wazero unmaps code that has become unreachable.
type Cache struct {
	mu      sync.Mutex
	modules []*module   // least recently used first
	idle    []*instance // likewise
}

// module is a compiled module, or one that is being compiled.
type module struct {
	digest string
	ready  chan struct{} // closed when the other fields are set

	runtime     wazero.Runtime
	compiled    wazero.CompiledModule
	initialSize int64 // of its memory
	err         error
}

// module returns a compiled module. A caller that is cancelled leaves the compilation running for the next one.
func (c *Cache) module(ctx context.Context, digest string, source Source) (*module, error) {
	m := c.lookup(digest, nil)
	if m == nil {
		binary, err := source(ctx, digest)
		if err != nil {
			return nil, err
		}
		if Digest(binary) != digest {
			return nil, fmt.Errorf("module %s does not match its digest", digest)
		}
		m = c.lookup(digest, binary)
	}
	select {
	case <-m.ready:
		return m, m.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// lookup returns the module with a digest. If it is missing and binary is not nil, lookup starts to compile it.
func (c *Cache) lookup(digest string, binary []byte) *module {
	c.mu.Lock()
	defer c.mu.Unlock()
	var m *module
	if i := slices.IndexFunc(c.modules, func(m *module) bool { return m.digest == digest }); i >= 0 {
		m = c.modules[i]
		c.modules = slices.Delete(c.modules, i, i+1)
	} else if binary != nil {
		m = &module{digest: digest, ready: make(chan struct{})}
		go func() {
			defer close(m.ready)
			m.err = m.compile(binary)
		}()
	} else {
		return nil
	}
	if c.modules = append(c.modules, m); len(c.modules) > cachedModulesMax {
		c.idle = slices.DeleteFunc(c.idle, func(in *instance) bool { return in.module == c.modules[0] })
		c.modules = slices.Delete(c.modules, 0, 1)
	}
	return m
}

func (m *module) compile(binary []byte) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("compiler failure: %v", r)
		}
		if err != nil {
			err = fmt.Errorf("invalid module: %w", err)
		}
	}()
	if len(binary) > ModuleBytesMax {
		return fmt.Errorf("%d bytes exceed the limit of %d", len(binary), ModuleBytesMax)
	}
	if binary, err = meter.Instrument(binary); err != nil {
		return err
	}
	ctx := context.Background()
	features := api.CoreFeaturesV2.SetEnabled(api.CoreFeatureSIMD, false)
	m.runtime = wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfig().WithCoreFeatures(features).WithDebugInfoEnabled(false))
	if m.compiled, err = m.runtime.CompileModule(ctx, binary); err != nil {
		return err
	}
	if err := m.checkExports(); err != nil {
		return err
	}
	return linkHost(ctx, m.runtime, m.compiled.ImportedFunctions())
}

func (m *module) checkExports() error {
	memory := m.compiled.ExportedMemories()[exportMemory]
	if memory == nil {
		return errors.New("it does not export " + exportMemory)
	}
	m.initialSize = int64(memory.Min()) * meter.PageBytes
	functions, i32 := m.compiled.ExportedFunctions(), []api.ValueType{api.ValueTypeI32}
	for _, name := range []string{exportAlloc, exportCall} {
		if f := functions[name]; f == nil || !slices.Equal(f.ParamTypes(), i32) || !slices.Equal(f.ResultTypes(), i32) {
			return fmt.Errorf("it does not export %s(i32) -> i32", name)
		}
	}
	return nil
}

// takeIdle removes an idle instance of a module from the cache. It returns nil if there is none.
func (c *Cache) takeIdle(m *module) *instance {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, in := range slices.Backward(c.idle) {
		if in.module == m {
			c.idle = slices.Delete(c.idle, i, i+1)
			return in
		}
	}
	return nil
}

// putIdle keeps an instance for the next call, and returns those that no longer fit.
func (c *Cache) putIdle(in *instance) (evicted []*instance) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.idle = append(c.idle, in)
	total := int64(0)
	for i, in := range slices.Backward(c.idle) {
		if total += max(in.memory.size(), meter.PageBytes); total > idleBytesMax {
			evicted = slices.Clone(c.idle[:i+1])
			c.idle = slices.Delete(c.idle, 0, i+1)
			break
		}
	}
	return evicted
}
