// Package wasmtest provides WebAssembly modules for tests.
package wasmtest

import (
	"encoding/binary"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// Example is the import path of the documented module.
const Example = "github.com/scree-db/scree/executor/wasm/guest/example"

// Build compiles a Go package to a module.
func Build(t testing.TB, pkg string) []byte {
	t.Helper()
	file := filepath.Join(t.TempDir(), "module.wasm")
	cmd := exec.CommandContext(t.Context(), "go", "build", "-buildmode=c-shared", "-ldflags=-s", "-o", file, pkg)
	cmd.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "CGO_ENABLED=0")
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	module, err := os.ReadFile(file)
	require.NoError(t, err)
	return module
}

// Instructions for Assemble. Those in this list leave the operand stack as it is.
var (
	Trap        = []byte{0x00}
	EndlessLoop = []byte{0x03, 0x40, 0x0c, 0, 0x0b}
	// Recursion calls the current function without a loop or an end.
	Recursion = []byte{0x20, 0, 0x10, 1, 0x1a}
	// TreeRecursion calls the current function twice with its argument halved, until that is 0, and starts over from 2^31 - 1 if
	// the argument is even. It has no loop and a shallow stack, and takes 2^31 calls.
	TreeRecursion = slices.Concat(
		[]byte{0x20, 0, 0x45, 0x04, 0x40}, Const(0), []byte{0x0f, 0x0b},
		[]byte{0x20, 0}, Const(1<<31-1), []byte{0x20, 0}, Const(1), []byte{0x71, 0x1b, 0x21, 0},
		slices.Repeat(slices.Concat([]byte{0x20, 0}, Const(1), []byte{0x76, 0x10, 1, 0x1a}), 2))
	// GrowMemory grows the memory by 1 MiB at a time, and traps when that fails.
	GrowMemory = slices.Concat([]byte{0x03, 0x40}, Const(16), []byte{0x40, 0}, Const(-1), []byte{0x47, 0x0d, 0, 0x0b}, Trap)
	// FillMemory grows the memory to 16 MiB, and fills it 100 times without a loop.
	FillMemory = slices.Concat(Const(255), []byte{0x40, 0, 0x1a},
		slices.Repeat(slices.Concat(Const(0), Const(1), Const(16<<20), []byte{0xfc, 11, 0}), 100))
)

// Const is i32.const.
func Const(n int32) []byte {
	code := []byte{0x41}
	for ; n < -64 || n >= 64; n >>= 7 {
		code = append(code, byte(n)|0x80)
	}
	return append(code, byte(n)&0x7f)
}

// WithRows runs code only in calls that have rows, so that the module passes the check of CREATE FUNCTION.
func WithRows(code []byte) []byte {
	return slices.Concat([]byte{0x20, 0, 0x28, 2, 12, 0x04, 0x40}, code, []byte{0x0b})
}

func sized(content ...[]byte) []byte {
	all := slices.Concat(content...)
	return append(binary.AppendUvarint(nil, uint64(len(all))), all...)
}

// Assemble returns a module with one page of memory that begins with the words in data. Its scree_v1_alloc returns 1024. Its
// scree_v1_call is function 1, which runs code and returns the address 0.
func Assemble(code []byte, data ...uint32) []byte {
	var initial []byte
	for _, word := range data {
		initial = binary.LittleEndian.AppendUint32(initial, word)
	}
	section := func(id byte, content ...[]byte) []byte { return append([]byte{id}, sized(content...)...) }
	export := func(name string, kind, index byte) []byte { return append(sized([]byte(name)), kind, index) }
	end := []byte{0x0b}
	return slices.Concat([]byte("\x00asm\x01\x00\x00\x00"),
		section(1, []byte{1, 0x60, 1, 0x7f, 1, 0x7f}),
		section(3, []byte{2, 0, 0}),
		section(5, []byte{1, 0, 1}),
		section(7, []byte{3}, export("memory", 2, 0), export("scree_v1_alloc", 0, 0), export("scree_v1_call", 0, 1)),
		section(10, []byte{2}, sized([]byte{0}, Const(1024), end), sized([]byte{0}, code, Const(0), end)),
		section(11, []byte{1, 0}, Const(0), end, sized(initial)))
}
