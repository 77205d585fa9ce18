//go:build !linux

package process

// outsideHeap is the memory of the process that the Go runtime knows nothing of, in bytes; 0 if it is not known.
func outsideHeap() int64 { return 0 }
