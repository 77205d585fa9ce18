//go:build amd64 || arm64

package process

import (
	"bytes"
	"fmt"
	"iter"
	"os"
	"runtime/debug"
	"strings"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// hugePages is an address range of the Go heap that uses transparent huge pages. A page fault costs 10 µs or more in a virtual
// machine, and a growing heap causes many; huge pages reduce their number by a factor of 512. If transparent_hugepage/enabled is
// madvise, a process must request them, and the Go runtime does not.
type hugePages struct{ start, size uintptr }

const (
	// hugePagesMax limits the size of the range. It is address space only; pages that the heap does not use take no memory.
	hugePagesMax = 4 << 30
	// collapseLimitMin is the memory limit from which a process can afford to have all of its program resident.
	collapseLimitMin = 1 << 30
	// collapseAfter keeps the reading of the program out of the start of the process.
	collapseAfter = 5 * time.Second
)

// newHugePages reserves heap address space, and enables huge pages for it and for the program. It returns nil if the kernel is not
// in madvise mode, if GODEBUG has disablethp=1, or if the address space is not available.
func newHugePages(limit int64) *hugePages {
	mode, err := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	if err != nil || !bytes.Contains(mode, []byte("[madvise]")) || strings.Contains(os.Getenv("GODEBUG"), "disablethp=1") {
		return nil
	}
	if limit >= collapseLimitMin {
		time.AfterFunc(collapseAfter, collapseProgram)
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

// collapseProgram maps the program's code and constants with huge pages. A statement's functions are spread over the whole
// program, and need fewer TLB entries that way. The pages are the file's, so processes share them. It needs Linux 6.1 and a file
// system that supports it; failure is harmless.
func collapseProgram() {
	program, _ := os.Executable()
	maps, _ := os.ReadFile("/proc/self/maps")
	for start, end := range readOnlyMappings(string(maps), program) {
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, start, end-start, unix.MADV_COLLAPSE)
	}
}

// readOnlyMappings yields the address ranges at which a file is mapped without write access. maps has the format of /proc/PID/maps.
func readOnlyMappings(maps, file string) iter.Seq2[uintptr, uintptr] {
	return func(yield func(start, end uintptr) bool) {
		for line := range strings.Lines(maps) {
			var start, end uintptr
			var mode string
			_, err := fmt.Sscanf(line, "%x-%x %s", &start, &end, &mode)
			if err == nil && strings.HasPrefix(mode, "r-") && strings.HasSuffix(line, " "+file+"\n") && !yield(start, end) {
				return
			}
		}
	}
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
