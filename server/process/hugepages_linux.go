//go:build amd64 || arm64

package process

import (
	"bytes"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// hugePages is the address space that the Go heap grows into. The first touch of a page costs a virtual machine 10 µs and more, and a heap
// under load touches pages faster than anything else that it does: huge pages make that one fault in 512. Kernels give them to those that ask
// (transparent_hugepage/enabled is madvise), which Go's runtime does not.
type hugePages struct{ start, size uintptr }

// hugePagesMax is how much of the heap gets huge pages. It is address space; nothing is taken that the heap does not use.
const hugePagesMax = 2 << 30

// newHugePages makes the heap grow into such a space; nil if the kernel does not want to be asked, or GODEBUG says disablethp=1.
func newHugePages(limit int64) *hugePages {
	mode, err := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	if err != nil || !bytes.Contains(mode, []byte("[madvise]")) || strings.Contains(os.Getenv("GODEBUG"), "disablethp=1") {
		return nil
	}
	size := int(min(limit/4, hugePagesMax))
	// The runtime does not survive a refusal, as by a limit on address space. It asks for a little more.
	probe, err := unix.Mmap(-1, 0, size+size/4, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
	if err != nil || unix.Munmap(probe) != nil {
		return nil
	}
	space := make([]byte, size) // new memory, which is not touched
	h := &hugePages{uintptr(unsafe.Pointer(unsafe.SliceData(space))), uintptr(size)}
	h.use(true)
	runtime.KeepAlive(space)
	debug.FreeOSMemory() // frees space, which stays the heap's
	return h
}

// use tells the kernel whether to use huge pages from now on. An idle heap has holes, which the kernel would fill with memory.
func (h *hugePages) use(yes bool) {
	if h == nil {
		return
	}
	advice := unix.MADV_NOHUGEPAGE
	if yes {
		advice = unix.MADV_HUGEPAGE
	}
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, h.start, h.size, uintptr(advice)) // advice may be ignored
}
