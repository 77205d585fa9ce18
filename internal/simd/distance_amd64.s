//go:build !purego

#include "textflag.h"

// LOAD converts four elements of both vectors to Y12 and Y13.
#define LOAD(offset) \
	VCVTPS2PD offset(SI), Y12; \
	VCVTPS2PD offset(DI), Y13

// FOLD is laneSums.fold for the lanes in four registers. low is the lower half of a, and receives the result.
#define FOLD(a, b, c, d, low) \
	VADDPD       c, a, a;        \
	VADDPD       d, b, b;        \
	VADDPD       b, a, a;        \
	VEXTRACTF128 $1, a, X12;     \
	VADDPD       X12, low, low;  \
	VUNPCKHPD    low, low, X12;  \
	VADDSD       X12, low, low

#define CLEAR(a, b, c, d) \
	VXORPD a, a, a; \
	VXORPD b, b, b; \
	VXORPD c, c, c; \
	VXORPD d, d, d

#define NEXT_GROUP \
	PREFETCHT0 1024(SI); \
	PREFETCHT0 1024(DI); \
	ADDQ       $64, SI;  \
	ADDQ       $64, DI;  \
	SUBQ       $64, CX

#define DOT(offset, sum) \
	LOAD(offset); \
	VFMADD231PD Y12, Y13, sum

// func dotGroups(a, b *byte, n int) float64
TEXT ·dotGroups(SB), NOSPLIT, $0-32
	MOVQ a+0(FP), SI
	MOVQ b+8(FP), DI
	MOVQ n+16(FP), CX
	CLEAR(Y0, Y1, Y2, Y3)

group:
	DOT(0, Y0)
	DOT(16, Y1)
	DOT(32, Y2)
	DOT(48, Y3)
	NEXT_GROUP
	JNZ group
	FOLD(Y0, Y1, Y2, Y3, X0)
	VMOVSD X0, ret+24(FP)
	VZEROUPPER
	RET

#define SQUARE(offset, sum) \
	LOAD(offset);         \
	VSUBPD Y13, Y12, Y12; \
	VMULPD Y12, Y12, Y12; \
	VADDPD Y12, sum, sum

// func squaredDistanceGroups(a, b *byte, n int) float64
TEXT ·squaredDistanceGroups(SB), NOSPLIT, $0-32
	MOVQ a+0(FP), SI
	MOVQ b+8(FP), DI
	MOVQ n+16(FP), CX
	CLEAR(Y0, Y1, Y2, Y3)

group:
	SQUARE(0, Y0)
	SQUARE(16, Y1)
	SQUARE(32, Y2)
	SQUARE(48, Y3)
	NEXT_GROUP
	JNZ group
	FOLD(Y0, Y1, Y2, Y3, X0)
	VMOVSD X0, ret+24(FP)
	VZEROUPPER
	RET

#define COSINE(offset, ab, aa, bb) \
	DOT(offset, ab);          \
	VFMADD231PD Y12, Y12, aa; \
	VFMADD231PD Y13, Y13, bb

// func cosineGroups(a, b *byte, n int) (ab, aa, bb float64)
TEXT ·cosineGroups(SB), NOSPLIT, $0-48
	MOVQ a+0(FP), SI
	MOVQ b+8(FP), DI
	MOVQ n+16(FP), CX
	CLEAR(Y0, Y1, Y2, Y3)
	CLEAR(Y4, Y5, Y6, Y7)
	CLEAR(Y8, Y9, Y10, Y11)

group:
	COSINE(0, Y0, Y4, Y8)
	COSINE(16, Y1, Y5, Y9)
	COSINE(32, Y2, Y6, Y10)
	COSINE(48, Y3, Y7, Y11)
	NEXT_GROUP
	JNZ group
	FOLD(Y0, Y1, Y2, Y3, X0)
	FOLD(Y4, Y5, Y6, Y7, X4)
	FOLD(Y8, Y9, Y10, Y11, X8)
	VMOVSD X0, ab+24(FP)
	VMOVSD X4, aa+32(FP)
	VMOVSD X8, bb+40(FP)
	VZEROUPPER
	RET

// func nibbleDots(dst *int32, rows int, codes *byte, factors *int8, width int)
//
// Four products are at most 4 * 15 * 128 in magnitude, so the 16-bit sums do not saturate.
TEXT ·nibbleDots(SB), NOSPLIT, $0-40
	MOVQ         dst+0(FP), DI
	MOVQ         rows+8(FP), CX
	MOVQ         codes+16(FP), SI
	MOVQ         factors+24(FP), DX
	MOVQ         width+32(FP), BX
	MOVL         $0x0f0f0f0f, AX
	VMOVD        AX, X6
	VPBROADCASTD X6, Y6
	MOVL         $0x00010001, AX
	VMOVD        AX, X7
	VPBROADCASTD X7, Y7

row:
	VPXOR Y0, Y0, Y0
	XORQ  AX, AX

group:
	PREFETCHT0 1024(SI)(AX*1)
	VMOVDQU    (SI)(AX*1), Y1
	VPSRLW     $4, Y1, Y2
	VPAND      Y6, Y1, Y1
	VPAND      Y6, Y2, Y2
	VPMADDUBSW (DX)(AX*2), Y1, Y1
	VPMADDUBSW 32(DX)(AX*2), Y2, Y2
	VPADDW     Y2, Y1, Y1
	VPMADDWD   Y7, Y1, Y1
	VPADDD     Y1, Y0, Y0
	ADDQ       $32, AX
	CMPQ       AX, BX
	JB         group

	VEXTRACTI128 $1, Y0, X1
	VPADDD       X1, X0, X0
	VPSHUFD      $0x4e, X0, X1
	VPADDD       X1, X0, X0
	VPSHUFD      $0xb1, X0, X1
	VPADDD       X1, X0, X0
	VMOVD        X0, (DI)
	ADDQ         $4, DI
	ADDQ         BX, SI
	DECQ         CX
	JNZ          row
	VZEROUPPER
	RET
