//go:build !amd64 || purego

package simd

import "unsafe"

const (
	useAVX2     = false
	hasPrefetch = false
)

// Without assembly, the vector functions process no rows and leave all of them to the scalar code.

func selectRangeVector[T Integer]([]int32, []T, []int32, T, T, bool) (rows []int32, ok bool) {
	return nil, false
}

func selectDifferenceVector([]int32, []uint16, []uint16, []int32, uint32, uint32, bool) (rows []int32, ok bool) {
	return nil, false
}

func selectCodesVector([]int32, []byte, []int32, *CodeSet) (rows []int32, ok bool) { return nil, false }

func selectMembersVector[T Integer]([]int32, []T, []int32, Members, uint64, int, bool) (rows []int32, ok bool) {
	return nil, false
}

func selectSetBitsVector([]int32, []byte, []int32) (read, written int)    { return 0, 0 }
func widenVector[D int32 | uint64, S Narrow]([]D, []S, D, int) (done int) { return 0 }
func sumVector[T Narrow]([]T) (sum uint64, done int)                      { return 0, 0 }
func sumHalvesVector([]int64) (low uint64, high int64, done int)          { return 0, 0, 0 }
func addVector(_, _, _ []int64) (overflow bool, done int)                 { return false, 0 }
func subtractVector(_, _, _ []int64) (overflow bool, done int)            { return false, 0 }
func multiplyVector(_, _, _ []int64) (done int)                           { return 0 }
func unpackVector(_, _, _ []byte, _ *Stripe) (done int)                   { return 0 }
func expandSymbolsVector(_, _ []byte, _ *Symbols) (read, written int)     { return 0, 0 }
func accumulateVector[T Narrow | uint64]([]T, T, T) (done int)            { return 0 }
func hashVector(_, _ []uint64) (done int)                                 { return 0 }

func sumFloatsVector(*[FloatParts]float64, []float64) (exact bool, done int) { return true, 0 }

func dotVector(_, _ []byte) (sum float64, done int)             { return 0, 0 }
func squaredDistanceVector(_, _ []byte) (sum float64, done int) { return 0, 0 }
func cosineVector(_, _ []byte) (ab, aa, bb float64, done int)   { return 0, 0, 0, 0 }
func nibbleDotsVector([]int32, []byte, []int8) (done int)       { return 0 }

func prefetchRows(unsafe.Pointer, int, uintptr, unsafe.Pointer, int)           {}
func prefetchWords(unsafe.Pointer, int, uintptr, *uint64, int, uint64, uint64) {}
