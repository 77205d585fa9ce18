//go:build !linux

package process

// outsideHeap returns 0: memory that the Go runtime does not manage cannot be measured on this platform.
func outsideHeap() int64 { return 0 }
