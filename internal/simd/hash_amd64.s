//go:build !purego

#include "textflag.h"

// func hash64(dst, words *uint64, n int, seed, factor uint64)
// n is a positive multiple of 4. AVX2 has no 64-bit multiplication, so the 128-bit product is assembled from four 32-bit ones.
TEXT ·hash64(SB), NOSPLIT, $0-40
	MOVQ         dst+0(FP), DI
	MOVQ         words+8(FP), SI
	MOVQ         n+16(FP), CX
	VPBROADCASTQ seed+24(FP), Y11
	VPBROADCASTQ factor+32(FP), Y12
	VPSRLQ       $32, Y12, Y13
	VPXOR        Y14, Y14, Y14

loop:
	VPXOR    (SI), Y11, Y0
	VPSRLQ   $32, Y0, Y1
	VPMULUDQ Y0, Y12, Y2         // low × low
	VPMULUDQ Y0, Y13, Y3         // low × high
	VPMULUDQ Y1, Y12, Y4         // high × low
	VPMULUDQ Y1, Y13, Y5         // high × high
	VPSRLQ   $32, Y2, Y0
	VPADDQ   Y0, Y4, Y4
	VPBLENDD $0xaa, Y14, Y4, Y0
	VPADDQ   Y0, Y3, Y3          // its low half is bits 32 to 63 of the product
	VPSRLQ   $32, Y4, Y4
	VPSRLQ   $32, Y3, Y0
	VPADDQ   Y4, Y5, Y5
	VPADDQ   Y0, Y5, Y5          // bits 64 to 127
	VPSLLQ   $32, Y3, Y3
	VPBLENDD $0xaa, Y3, Y2, Y2   // bits 0 to 63
	VPXOR    Y2, Y5, Y0
	VMOVDQU  Y0, (DI)
	ADDQ     $32, SI
	ADDQ     $32, DI
	SUBQ     $4, CX
	JNZ      loop
	VZEROUPPER
	RET

// PREFETCH prefetches element AX of the table at DI, which has DX elements of BX bytes, or element 0 if there is no such element.
// R8 is zero.
#define PREFETCH \
	CMPQ       AX, DX; \
	CMOVQCC    R8, AX; \
	IMULQ      BX, AX; \
	PREFETCHT0 (DI)(AX*1)

// func prefetchRows(table unsafe.Pointer, length int, size uintptr, rows unsafe.Pointer, n int)
// rows has n > 0 numbers of 32 bits.
TEXT ·prefetchRows(SB), NOSPLIT, $0-40
	MOVQ table+0(FP), DI
	MOVQ length+8(FP), DX
	MOVQ size+16(FP), BX
	MOVQ rows+24(FP), SI
	MOVQ n+32(FP), CX
	XORL R8, R8

loop:
	MOVL (SI), AX
	PREFETCH
	ADDQ $4, SI
	DECQ CX
	JNZ  loop
	RET

// func prefetchWords(table unsafe.Pointer, length int, size uintptr, words *uint64, n int, low, mask uint64)
// It prefetches the elements (word-low)&mask for n > 0 words.
TEXT ·prefetchWords(SB), NOSPLIT, $0-56
	MOVQ table+0(FP), DI
	MOVQ length+8(FP), DX
	MOVQ size+16(FP), BX
	MOVQ words+24(FP), SI
	MOVQ n+32(FP), CX
	MOVQ low+40(FP), R9
	MOVQ mask+48(FP), R10
	XORL R8, R8

loop:
	MOVQ (SI), AX
	SUBQ R9, AX
	ANDQ R10, AX
	PREFETCH
	ADDQ $8, SI
	DECQ CX
	JNZ  loop
	RET
