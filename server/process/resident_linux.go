package process

import (
	"fmt"
	"os"
	"runtime/metrics"
)

// outsideHeap returns the resident bytes of the process that the Go runtime does not manage, including the executable. It returns 0
// if they cannot be determined.
func outsideHeap() int64 {
	text, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		return 0
	}
	var size, resident, files int64 // pages
	if _, err := fmt.Sscan(string(text), &size, &resident, &files); err != nil {
		return 0
	}
	own := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(own)
	mapped := int64(own[0].Value.Uint64() - own[1].Value.Uint64())
	// The difference is too small by the runtime's pages that have not been touched yet, which become resident at any time. Pages of
	// files are never the runtime's.
	page := int64(os.Getpagesize())
	return max(resident*page-mapped, files*page)
}
