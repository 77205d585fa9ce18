//go:build !purego

#include "textflag.h"

// In all routines, n is a positive multiple of 32 and at most maxRows. size is the size of a source value: 1, 2 or 4 bytes.

// WIDEN is a loop that loads step bytes for each vector, shifts by Y13 and adds Y14. Each iteration writes the given number of rows.
#define WIDEN(label, LOAD, step, SHIFT, ADD, rows) \
label: \
	LOAD    (SI), Y0; \
	LOAD    step(SI), Y1; \
	SHIFT   Y13, Y0, Y0; \
	SHIFT   Y13, Y1, Y1; \
	ADD     Y14, Y0, Y0; \
	ADD     Y14, Y1, Y1; \
	VMOVDQU Y0, (DI); \
	VMOVDQU Y1, 32(DI); \
	ADDQ    $(2*step), SI; \
	ADDQ    $64, DI; \
	SUBQ    $rows, CX; \
	JNZ     label; \
	VZEROUPPER; \
	RET

// func widenTo64(dst, src unsafe.Pointer, n, size int, base uint64, shift int)
TEXT ·widenTo64(SB), NOSPLIT, $0-48
	MOVQ         dst+0(FP), DI
	MOVQ         src+8(FP), SI
	MOVQ         n+16(FP), CX
	MOVQ         size+24(FP), AX
	VPBROADCASTQ base+32(FP), Y14
	VPBROADCASTQ shift+40(FP), Y13
	CMPQ         AX, $2
	JEQ          from16
	JGT          from32
	WIDEN(from8, VPMOVZXBQ, 4, VPSLLVQ, VPADDQ, 8)
	WIDEN(from16, VPMOVZXWQ, 8, VPSLLVQ, VPADDQ, 8)
	WIDEN(from32, VPMOVZXDQ, 16, VPSLLVQ, VPADDQ, 8)

// func widenTo32(dst, src unsafe.Pointer, n, size int, base uint64, shift int)
TEXT ·widenTo32(SB), NOSPLIT, $0-48
	MOVQ         dst+0(FP), DI
	MOVQ         src+8(FP), SI
	MOVQ         n+16(FP), CX
	MOVQ         size+24(FP), AX
	VMOVQ        base+32(FP), X14
	VMOVQ        shift+40(FP), X13
	VPBROADCASTD X14, Y14
	VPBROADCASTD X13, Y13
	CMPQ         AX, $2
	JEQ          from16
	JGT          from32
	WIDEN(from8, VPMOVZXBD, 8, VPSLLVD, VPADDD, 16)
	WIDEN(from16, VPMOVZXWD, 16, VPSLLVD, VPADDD, 16)
	WIDEN(from32, VMOVDQU, 32, VPSLLVD, VPADDD, 16)

// TOTAL sets r to the sum of the four 64-bit lanes of y, whose lower half is x. It overwrites X0.
#define TOTAL(y, x, r) \
	VEXTRACTI128 $1, y, X0; \
	VPADDQ       X0, x, x; \
	VPSRLDQ      $8, x, X0; \
	VPADDQ       X0, x, x; \
	VMOVQ        x, r

// ADD_PAIRS adds the 32-bit lanes of y to the 64-bit lanes of Y4 and Y5. Y14 is zero.
#define ADD_PAIRS(y) \
	VPSRLQ   $32, y, Y1; \
	VPBLENDD $0xaa, Y14, y, y; \
	VPADDQ   y, Y4, Y4; \
	VPADDQ   Y1, Y5, Y5

// func sumNarrow(values unsafe.Pointer, n, size int) uint64
TEXT ·sumNarrow(SB), NOSPLIT, $0-32
	MOVQ  values+0(FP), SI
	MOVQ  n+8(FP), CX
	MOVQ  size+16(FP), AX
	VPXOR Y2, Y2, Y2
	VPXOR Y3, Y3, Y3
	VPXOR Y4, Y4, Y4
	VPXOR Y5, Y5, Y5
	VPXOR Y14, Y14, Y14
	CMPQ  AX, $2
	JEQ   sum16
	JGT   sum32

sum8:
	VPSADBW (SI), Y14, Y0
	VPADDQ  Y0, Y4, Y4
	ADDQ    $32, SI
	SUBQ    $32, CX
	JNZ     sum8
	JMP     total

sum16:
	// 32-bit lanes cannot overflow within maxRows.
	VMOVDQU  (SI), Y0
	VPSRLD   $16, Y0, Y1
	VPBLENDW $0xaa, Y14, Y0, Y0
	VPADDD   Y0, Y2, Y2
	VPADDD   Y1, Y3, Y3
	ADDQ     $32, SI
	SUBQ     $16, CX
	JNZ      sum16
	ADD_PAIRS(Y2)
	ADD_PAIRS(Y3)
	JMP      total

sum32:
	VMOVDQU (SI), Y0
	ADD_PAIRS(Y0)
	VMOVDQU 32(SI), Y0
	ADD_PAIRS(Y0)
	ADDQ    $64, SI
	SUBQ    $16, CX
	JNZ     sum32

total:
	VPADDQ Y5, Y4, Y4
	TOTAL(Y4, X4, AX)
	MOVQ   AX, ret+24(FP)
	VZEROUPPER
	RET

// func sum64(values *int64, n int) (wrapped, biasedHigh uint64)
// wrapped is the sum modulo 2^64. AVX2 has no arithmetic shift of 64-bit lanes, so biasedHigh is the sum of value>>32 + 2^31.
TEXT ·sum64(SB), NOSPLIT, $0-32
	MOVQ     values+0(FP), SI
	MOVQ     n+8(FP), CX
	VPXOR    Y4, Y4, Y4
	VPXOR    Y5, Y5, Y5
	VPCMPEQD Y14, Y14, Y14
	VPSLLQ   $63, Y14, Y14

loop:
	// The two flipped sign bits cancel in the wrapped sum.
	VPXOR  (SI), Y14, Y0
	VPXOR  32(SI), Y14, Y1
	VPADDQ Y0, Y1, Y2
	VPSRLQ $32, Y0, Y0
	VPSRLQ $32, Y1, Y1
	VPADDQ Y0, Y1, Y1
	VPADDQ Y2, Y4, Y4
	VPADDQ Y1, Y5, Y5
	ADDQ   $64, SI
	SUBQ   $8, CX
	JNZ    loop
	TOTAL(Y4, X4, AX)
	TOTAL(Y5, X5, BX)
	MOVQ   AX, wrapped+16(FP)
	MOVQ   BX, biasedHigh+24(FP)
	VZEROUPPER
	RET

// func add64(dst, a, b *int64, n int) (overflow bool)
TEXT ·add64(SB), NOSPLIT, $0-33
	MOVQ  dst+0(FP), DI
	MOVQ  a+8(FP), SI
	MOVQ  b+16(FP), BX
	MOVQ  n+24(FP), CX
	XORL  AX, AX
	VPXOR Y4, Y4, Y4

loop:
	VMOVDQU   (SI)(AX*8), Y0
	VMOVDQU   (BX)(AX*8), Y1
	VPADDQ    Y1, Y0, Y2
	VMOVDQU   Y2, (DI)(AX*8)
	VPXOR     Y2, Y0, Y0
	VPXOR     Y2, Y1, Y1
	VPAND     Y1, Y0, Y0
	VPOR      Y0, Y4, Y4
	ADDQ      $4, AX
	CMPQ      AX, CX
	JLT       loop
	VMOVMSKPD Y4, AX
	TESTL     AX, AX
	SETNE     overflow+32(FP)
	VZEROUPPER
	RET

// func subtract64(dst, a, b *int64, n int) (overflow bool)
TEXT ·subtract64(SB), NOSPLIT, $0-33
	MOVQ  dst+0(FP), DI
	MOVQ  a+8(FP), SI
	MOVQ  b+16(FP), BX
	MOVQ  n+24(FP), CX
	XORL  AX, AX
	VPXOR Y4, Y4, Y4

loop:
	VMOVDQU   (SI)(AX*8), Y0
	VMOVDQU   (BX)(AX*8), Y1
	VPSUBQ    Y1, Y0, Y2
	VMOVDQU   Y2, (DI)(AX*8)
	VPXOR     Y0, Y1, Y1
	VPXOR     Y2, Y0, Y0
	VPAND     Y1, Y0, Y0
	VPOR      Y0, Y4, Y4
	ADDQ      $4, AX
	CMPQ      AX, CX
	JLT       loop
	VMOVMSKPD Y4, AX
	TESTL     AX, AX
	SETNE     overflow+32(FP)
	VZEROUPPER
	RET

// func multiply32(dst, a, b *int64, n int) (done int)
// It stops before the first four rows with a factor outside the range of int32. Factors within it cannot overflow.
TEXT ·multiply32(SB), NOSPLIT, $0-40
	MOVQ     dst+0(FP), DI
	MOVQ     a+8(FP), SI
	MOVQ     b+16(FP), BX
	MOVQ     n+24(FP), CX
	XORL     AX, AX
	VPCMPEQD Y13, Y13, Y13
	VPSRLQ   $63, Y13, Y14
	VPSLLQ   $31, Y14, Y14 // 2^31
	VPSLLQ   $32, Y13, Y13 // the high 32 bits

loop:
	VMOVDQU (SI)(AX*8), Y0
	VMOVDQU (BX)(AX*8), Y1
	VPADDQ  Y14, Y0, Y2
	VPADDQ  Y14, Y1, Y3
	VPOR    Y3, Y2, Y2
	VPTEST  Y13, Y2
	JNZ     stop
	VPMULDQ Y1, Y0, Y0
	VMOVDQU Y0, (DI)(AX*8)
	ADDQ    $4, AX
	CMPQ    AX, CX
	JLT     loop

stop:
	MOVQ AX, done+32(FP)
	VZEROUPPER
	RET
