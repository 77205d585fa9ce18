//go:build !purego

#include "textflag.h"

// TWOSUM adds x to sum, and leaves the rounding error in x. It overwrites Y8 to Y10.
#define TWOSUM(sum, x) \
	VADDPD  x, sum, Y8; \
	VSUBPD  sum, Y8, Y9; \
	VSUBPD  Y9, Y8, Y10; \
	VSUBPD  Y10, sum, Y10; \
	VSUBPD  Y9, x, x; \
	VADDPD  x, Y10, x; \
	VMOVAPD Y8, sum

// func sumFloats(parts *[FloatParts]float64, values *float64, n int) (exact bool)
// n is a positive multiple of 8. Y6 collects the bits of all errors that are lost.
TEXT ·sumFloats(SB), NOSPLIT, $0-25
	MOVQ    parts+0(FP), DI
	MOVQ    values+8(FP), SI
	MOVQ    n+16(FP), CX
	VMOVUPD (DI), Y0
	VMOVUPD 32(DI), Y1
	VMOVUPD 64(DI), Y2
	VMOVUPD 96(DI), Y3
	VPXOR   Y6, Y6, Y6

loop:
	VMOVUPD (SI), Y4
	VMOVUPD 32(SI), Y5
	TWOSUM(Y0, Y4)
	TWOSUM(Y1, Y5)
	TWOSUM(Y2, Y4)
	TWOSUM(Y3, Y5)
	VORPD   Y4, Y6, Y6
	VORPD   Y5, Y6, Y6
	ADDQ    $64, SI
	SUBQ    $8, CX
	JNZ     loop

	VMOVUPD Y0, (DI)
	VMOVUPD Y1, 32(DI)
	VMOVUPD Y2, 64(DI)
	VMOVUPD Y3, 96(DI)
	VPSLLQ  $1, Y6, Y6 // without the signs, because -0 is no error
	VPTEST  Y6, Y6
	SETEQ   exact+24(FP)
	VZEROUPPER
	RET
