// Package simd holds the inner loops of scans: decompression, selection, hashing, prefetching, sums, integer arithmetic and
// distances.
//
// Each kernel has a scalar implementation in Go, which defines its result, and an AVX2 implementation that returns the same bits.
// AVX2 is used if the CPU has it, unless the process runs with GODEBUG=cpu.avx2=off or was built with the tag purego.
//
// The assembly routines process whole blocks and leave the remaining rows to the scalar code, so they never access memory outside
// their slices. The runtime cannot preempt assembly, so one call processes at most maxRows rows. No routine uses gather
// instructions: they are no faster than separate loads on AMD CPUs, and much slower on Intel CPUs with the Downfall mitigation.
package simd

// Narrow is the type of the numbers of a frame-of-reference-encoded column.
type Narrow interface{ uint8 | uint16 | uint32 }

// Integer is the type of the numbers of a packed or a plain column.
type Integer interface{ Narrow | int64 }

// maxRows is the maximum number of rows in one call of an assembly routine. It is the size of a batch.
const maxRows = 4096

// Accelerated reports whether the kernels use vector instructions. Callers need it only to weigh a kernel against other code.
func Accelerated() bool { return useAVX2 }

func b2i(b bool) int {
	if b {
		return 1
	}
	return 0
}
