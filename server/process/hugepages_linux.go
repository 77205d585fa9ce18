//go:build amd64 || arm64

package process

import (
	"bytes"
	"os"
	"runtime/debug"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// hugePages is an address range of the Go heap that uses transparent huge pages. A page fault costs 10 µs or more in a virtual
// machine, and a growing heap causes many; huge pages reduce their number by a factor of 512. If transparent_hugepage/enabled is
// madvise, a process must request them, and the Go runtime does not.
type hugePages struct{ start, size uintptr }

// hugePagesMax limits the size of the range. It is address space only; pages that the heap does not use take no memory.
const hugePagesMax = 2 << 30

// newHugePages reserves heap address space and enables huge pages for it. It returns nil if the kernel is not in madvise mode, if
// GODEBUG has disablethp=1, or if the address space is not available.
func newHugePages(limit int64) *hugePages {
	mode, err := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	if err != nil || !bytes.Contains(mode, []byte("[madvise]")) || strings.Contains(os.Getenv("GODEBUG"), "disablethp=1") {
		return nil
	}
	size := int(min(limit/4, hugePagesMax))
	// Probe first, because a failed allocation, for example under an address space limit, is fatal to the runtime. The runtime maps
	// slightly more than it is asked for.
	probe, err := unix.Mmap(-1, 0, size+size/4, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
	if err != nil || unix.Munmap(probe) != nil {
		return nil
	}
	h := reserveHeap(size)
	h.use(true)
	debug.FreeOSMemory() // frees the allocation; the address range stays in the heap
	return h
}

// reserveHeap grows the heap's address space without touching its pages. It cannot use make, which clears all of an allocation
// that starts in a page that has been used before.
func reserveHeap(size int) *hugePages {
	var space strings.Builder
	space.Grow(size)
	space.WriteByte(0) // an empty string has no address
	start := uintptr(unsafe.Pointer(unsafe.StringData(space.String())))
	return &hugePages{start, uintptr(size)}
}

// use enables or disables huge pages for the range. An idle heap has holes, which the kernel would fill to form huge pages.
func (h *hugePages) use(yes bool) {
	if h == nil {
		return
	}
	advice := unix.MADV_NOHUGEPAGE
	if yes {
		advice = unix.MADV_HUGEPAGE
	}
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, h.start, h.size, uintptr(advice)) // failure is harmless
}
