//go:build !purego

package simd

import "golang.org/x/sys/cpu"

var useFMA = useAVX2 && cpu.X86.HasFMA

// The distance routines process all whole groups in one call, and return the number of bytes. Vectors are too short to delay
// preemption.

func dotVector(a, b []byte) (sum float64, done int) {
	if done = len(a) &^ (groupBytes - 1); done == 0 || !useFMA {
		return 0, 0
	}
	return dotGroups(&a[0], &b[0], done), done
}

func squaredDistanceVector(a, b []byte) (sum float64, done int) {
	if done = len(a) &^ (groupBytes - 1); done == 0 || !useAVX2 {
		return 0, 0
	}
	return squaredDistanceGroups(&a[0], &b[0], done), done
}

func cosineVector(a, b []byte) (ab, aa, bb float64, done int) {
	if done = len(a) &^ (groupBytes - 1); done == 0 || !useFMA {
		return 0, 0, 0, 0
	}
	ab, aa, bb = cosineGroups(&a[0], &b[0], done)
	return ab, aa, bb, done
}

func nibbleDotsVector(dst []int32, codes []byte, factors []int8) (done int) {
	width := len(factors) / 2
	for useAVX2 && done < len(dst) {
		n := min(len(dst)-done, maxRows)
		nibbleDots(&dst[done], n, &codes[done*width], &factors[0], width)
		done += n
	}
	return done
}

//go:noescape
func dotGroups(a, b *byte, n int) float64

//go:noescape
func squaredDistanceGroups(a, b *byte, n int) float64

//go:noescape
func cosineGroups(a, b *byte, n int) (ab, aa, bb float64)

//go:noescape
func nibbleDots(dst *int32, rows int, codes *byte, factors *int8, width int)
