//go:build !purego

#include "go_asm.h"
#include "textflag.h"

// func unpackStripe(dst, low, high *byte, n int, s *Stripe)
//
// n is a positive multiple of 32.
TEXT ·unpackStripe(SB), NOSPLIT, $0-40
	MOVQ         dst+0(FP), DI
	MOVQ         low+8(FP), SI
	MOVQ         high+16(FP), DX
	MOVQ         n+24(FP), CX
	MOVQ         s+32(FP), BX
	VPBROADCASTQ Stripe_Right(BX), Y8
	VPBROADCASTQ Stripe_Left(BX), Y9
	VPBROADCASTQ Stripe_LowMask(BX), Y10
	VPBROADCASTQ Stripe_HighMask(BX), Y11
	VPBROADCASTD Stripe_Factor(BX), Y12
	VPBROADCASTQ Stripe_Base(BX), Y13
	XORQ         AX, AX

loop:
	VMOVDQU (SI)(AX*1), Y0
	VMOVDQU (DX)(AX*1), Y1
	VPSRLVQ Y8, Y0, Y0
	VPSLLVQ Y9, Y1, Y1
	VPAND   Y10, Y0, Y0
	VPAND   Y11, Y1, Y1
	VPOR    Y1, Y0, Y0
	VPMULLD Y12, Y0, Y0
	VPADDQ  Y13, Y0, Y0
	VMOVDQU Y0, (DI)(AX*1)
	ADDQ    $32, AX
	CMPQ    AX, CX
	JLT     loop
	VZEROUPPER
	RET

// SYMBOL writes the symbol of the code in r, and advances DI.
#define SYMBOL(r) \
	MOVQ    Symbols_Values(R8)(r*8), R12; \
	MOVBQZX Symbols_Lengths(R8)(r*1), r; \
	MOVQ    R12, (DI); \
	ADDQ    r, DI

// TWO_SYMBOLS writes the symbols of the two low bytes of AX, and shifts them out.
#define TWO_SYMBOLS \
	MOVBLZX AL, BX; \
	MOVBLZX AH, CX; \
	SHRQ    $16, AX; \
	SYMBOL(BX); \
	SYMBOL(CX)

// func expandGroups(dst *byte, room int, codes *byte, n int, t *Symbols) (read, written int)
//
// n is a positive multiple of 8, and room at least SymbolRoom.
TEXT ·expandGroups(SB), NOSPLIT, $0-56
	MOVQ dst+0(FP), DI
	MOVQ room+8(FP), R9
	MOVQ codes+16(FP), SI
	MOVQ n+24(FP), R10
	MOVQ t+32(FP), R8
	LEAQ -const_SymbolRoom(DI)(R9*1), R9
	ADDQ SI, R10
	MOVQ $0x0101010101010101, R11
	MOVQ $0x8080808080808080, R13

group:
	MOVQ  (SI), AX
	MOVQ  AX, BX
	NOTQ  BX
	SUBQ  R11, BX
	ANDQ  AX, BX
	TESTQ R13, BX
	JNZ   done
	TWO_SYMBOLS
	TWO_SYMBOLS
	TWO_SYMBOLS
	TWO_SYMBOLS
	ADDQ  $8, SI
	CMPQ  SI, R10
	JAE   done
	CMPQ  DI, R9
	JLS   group

done:
	SUBQ codes+16(FP), SI
	SUBQ dst+0(FP), DI
	MOVQ SI, read+40(FP)
	MOVQ DI, written+48(FP)
	RET

// ADD_SHIFTED adds to each lane of X0 the lane that is the given number of bytes below it.
#define ADD_SHIFTED(ADD, bytes) \
	VPSLLDQ $bytes, X0, X1; \
	ADD     X1, X0, X0

// func prefixSums(values unsafe.Pointer, n, size int, start, step uint64)
//
// n is a positive multiple of 32, and size is 2 or 4. X2 has the last sum in each lane.
TEXT ·prefixSums(SB), NOSPLIT, $0-40
	MOVQ         values+0(FP), DI
	MOVQ         n+8(FP), CX
	MOVQ         size+16(FP), AX
	VMOVQ        start+24(FP), X2
	VMOVQ        step+32(FP), X3
	CMPQ         AX, $2
	JNE          start32
	VPBROADCASTW X2, X2
	VPBROADCASTW X3, X3

sum16:
	VPADDW   (DI), X3, X0
	ADD_SHIFTED(VPADDW, 2)
	ADD_SHIFTED(VPADDW, 4)
	ADD_SHIFTED(VPADDW, 8)
	VPADDW   X2, X0, X1
	VMOVDQU  X1, (DI)
	VPSHUFHW $0xff, X0, X0
	VPSHUFD  $0xff, X0, X0
	VPADDW   X0, X2, X2
	ADDQ     $16, DI
	SUBQ     $8, CX
	JNZ      sum16
	RET

start32:
	VPBROADCASTD X2, X2
	VPBROADCASTD X3, X3

sum32:
	VPADDD  (DI), X3, X0
	ADD_SHIFTED(VPADDD, 4)
	ADD_SHIFTED(VPADDD, 8)
	VPADDD  X2, X0, X1
	VMOVDQU X1, (DI)
	VPSHUFD $0xff, X0, X0
	VPADDD  X0, X2, X2
	ADDQ    $16, DI
	SUBQ    $4, CX
	JNZ     sum32
	RET
