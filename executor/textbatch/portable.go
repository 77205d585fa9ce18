//go:build !amd64 || purego

package textbatch

// The kernels are called only if simd.Accelerated.

func translate(_, _ *byte, _ *chunk, _ int, _ *lookups) { panic("textbatch: no vector instructions") }
func skipMismatches(_ *byte, _ int, _ *byte, _ int) int { panic("textbatch: no vector instructions") }
func skipClasses(_ *byte, _ int, _ *classPattern) int   { panic("textbatch: no vector instructions") }

func translateWide(_, _ *byte, _ *position, _ int, _ *wideLookups) {
	panic("textbatch: no vector instructions")
}
