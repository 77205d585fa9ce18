//go:build !purego

#include "go_asm.h"
#include "textflag.h"

// In the mask routines, n is a positive multiple of 64. DI points into the mask, SI into the values, CX counts the remaining rows,
// and DX holds the bits to XOR with the result. An unsigned x is at most width if min(x, width) == x.

// func maskRange8(m *mask, values unsafe.Pointer, n int, low, width uint64, flip uint32)
TEXT ·maskRange8(SB), NOSPLIT, $0-44
	MOVQ         m+0(FP), DI
	MOVQ         values+8(FP), SI
	MOVQ         n+16(FP), CX
	VMOVQ        low+24(FP), X14
	VMOVQ        width+32(FP), X13
	MOVL         flip+40(FP), DX
	VPBROADCASTB X14, Y14
	VPBROADCASTB X13, Y13

loop:
	VMOVDQU   (SI), Y0
	VPSUBB    Y14, Y0, Y0
	VPMINUB   Y13, Y0, Y1
	VPCMPEQB  Y1, Y0, Y0
	VPMOVMSKB Y0, AX
	XORL      DX, AX
	MOVL      AX, (DI)
	ADDQ      $32, SI
	ADDQ      $4, DI
	SUBQ      $32, CX
	JNZ       loop
	VZEROUPPER
	RET

// func maskRange16(m *mask, values unsafe.Pointer, n int, low, width uint64, flip uint32)
TEXT ·maskRange16(SB), NOSPLIT, $0-44
	MOVQ         m+0(FP), DI
	MOVQ         values+8(FP), SI
	MOVQ         n+16(FP), CX
	VMOVQ        low+24(FP), X14
	VMOVQ        width+32(FP), X13
	MOVL         flip+40(FP), DX
	VPBROADCASTW X14, Y14
	VPBROADCASTW X13, Y13

loop:
	VMOVDQU   (SI), Y0
	VMOVDQU   32(SI), Y2
	VPSUBW    Y14, Y0, Y0
	VPSUBW    Y14, Y2, Y2
	VPMINUW   Y13, Y0, Y1
	VPMINUW   Y13, Y2, Y3
	VPCMPEQW  Y1, Y0, Y0
	VPCMPEQW  Y3, Y2, Y2
	VPACKSSWB Y2, Y0, Y0
	VPERMQ    $0xd8, Y0, Y0 // packing interleaves the 128-bit halves
	VPMOVMSKB Y0, AX
	XORL      DX, AX
	MOVL      AX, (DI)
	ADDQ      $64, SI
	ADDQ      $4, DI
	SUBQ      $32, CX
	JNZ       loop
	VZEROUPPER
	RET

// STORE_SIGNS writes the sign bits of the eight 32-bit lanes of y to byte i of the mask.
#define STORE_SIGNS(y, i) \
	VMOVMSKPS y, AX; \
	XORL      DX, AX; \
	MOVB      AX, i(DI)

// RANGE32 tests the lanes of Y0 against low in Y14 and width in Y13, and writes byte i of the mask.
#define RANGE32(i) \
	VPSUBD   Y14, Y0, Y0; \
	VPMINUD  Y13, Y0, Y1; \
	VPCMPEQD Y1, Y0, Y0; \
	STORE_SIGNS(Y0, i)

// func maskRange32(m *mask, values unsafe.Pointer, n int, low, width uint64, flip uint32)
TEXT ·maskRange32(SB), NOSPLIT, $0-44
	MOVQ         m+0(FP), DI
	MOVQ         values+8(FP), SI
	MOVQ         n+16(FP), CX
	VMOVQ        low+24(FP), X14
	VMOVQ        width+32(FP), X13
	MOVL         flip+40(FP), DX
	VPBROADCASTD X14, Y14
	VPBROADCASTD X13, Y13

loop:
	VMOVDQU (SI), Y0
	RANGE32(0)
	VMOVDQU 32(SI), Y0
	RANGE32(1)
	ADDQ    $64, SI
	ADDQ    $2, DI
	SUBQ    $16, CX
	JNZ     loop
	VZEROUPPER
	RET

// func maskGreater64(m *mask, values unsafe.Pointer, n int, low, width uint64, flip uint32)
// It sets the bits of the rows with value-low > width, as signed integers.
TEXT ·maskGreater64(SB), NOSPLIT, $0-44
	MOVQ         m+0(FP), DI
	MOVQ         values+8(FP), SI
	MOVQ         n+16(FP), CX
	VPBROADCASTQ low+24(FP), Y14
	VPBROADCASTQ width+32(FP), Y13
	MOVL         flip+40(FP), DX

loop:
	VMOVDQU   (SI), Y0
	VMOVDQU   32(SI), Y1
	VPSUBQ    Y14, Y0, Y0
	VPSUBQ    Y14, Y1, Y1
	VPCMPGTQ  Y13, Y0, Y0
	VPCMPGTQ  Y13, Y1, Y1
	VPACKSSDW Y1, Y0, Y0
	VPERMQ    $0xd8, Y0, Y0
	STORE_SIGNS(Y0, 0)
	ADDQ      $64, SI
	INCQ      DI
	SUBQ      $8, CX
	JNZ       loop
	VZEROUPPER
	RET

// func maskDifference(m *mask, x, y *uint16, n int, low, width uint64, flip uint32)
TEXT ·maskDifference(SB), NOSPLIT, $0-52
	MOVQ         m+0(FP), DI
	MOVQ         x+8(FP), SI
	MOVQ         y+16(FP), BX
	MOVQ         n+24(FP), CX
	VMOVQ        low+32(FP), X14
	VMOVQ        width+40(FP), X13
	MOVL         flip+48(FP), DX
	VPBROADCASTD X14, Y14
	VPBROADCASTD X13, Y13

loop:
	VPMOVZXWD (SI), Y0
	VPMOVZXWD (BX), Y1
	VPSUBD    Y1, Y0, Y0
	RANGE32(0)
	VPMOVZXWD 16(SI), Y0
	VPMOVZXWD 16(BX), Y1
	VPSUBD    Y1, Y0, Y0
	RANGE32(1)
	ADDQ      $32, SI
	ADDQ      $32, BX
	ADDQ      $2, DI
	SUBQ      $16, CX
	JNZ       loop
	VZEROUPPER
	RET

// func maskCodes(m *mask, codes *byte, n int, set *[32]byte)
// Bits 3 to 6 of a code index both halves of the set, bit 7 chooses the half, and bits 0 to 2 choose the bit.
TEXT ·maskCodes(SB), NOSPLIT, $0-32
	MOVQ           m+0(FP), DI
	MOVQ           codes+8(FP), SI
	MOVQ           n+16(FP), CX
	MOVQ           set+24(FP), BX
	VBROADCASTI128 (BX), Y14
	VBROADCASTI128 16(BX), Y13
	MOVQ           $0x8040201008040201, AX
	VMOVQ          AX, X12
	VPBROADCASTQ   X12, Y12                // byte i is 1<<(i%8)
	MOVL           $15, AX
	VMOVD          AX, X11
	VPBROADCASTB   X11, Y11

loop:
	VMOVDQU   (SI), Y0
	VPSRLW    $3, Y0, Y1
	VPAND     Y11, Y1, Y1
	VPSHUFB   Y1, Y14, Y2
	VPSHUFB   Y1, Y13, Y3
	VPBLENDVB Y0, Y3, Y2, Y2
	VPAND     Y11, Y0, Y0
	VPSHUFB   Y0, Y12, Y0
	VPAND     Y0, Y2, Y2
	VPCMPEQB  Y0, Y2, Y2
	VPMOVMSKB Y2, AX
	MOVL      AX, (DI)
	ADDQ      $32, SI
	ADDQ      $4, DI
	SUBQ      $32, CX
	JNZ       loop
	VZEROUPPER
	RET

// POSITIONS turns the values in y into bit positions, clamped to the set, and sets the lanes of inside that needed no clamping.
#define POSITIONS(y, inside) \
	VPSUBD   Y14, y, inside; \
	VPMINUD  Y13, inside, y; \
	VPCMPEQD y, inside, inside; \
	VPADDD   Y12, y, y

// TEST_BITS tests the positions in y against their 32-bit words in Y8, and writes byte i of the mask.
#define TEST_BITS(y, inside, i) \
	VPANDN  Y11, y, y; \
	VPSLLVD y, Y8, Y8; \
	VPAND   inside, Y8, Y8; \
	STORE_SIGNS(Y8, i)

// WINDOW_WORDS sets Y8 to the words for the positions in y, from the window in Y10, which starts at the position in Y9.
#define WINDOW_WORDS(y) \
	VPSUBD Y9, y, Y8; \
	VPSRLD $5, Y8, Y8; \
	VPERMD Y10, Y8, Y8

// LOAD_PAIR loads the words whose two indexes are at offset(SP) into the given lanes of Y8.
#define LOAD_PAIR(offset, laneA, laneB) \
	MOVQ         offset(SP), AX; \
	MOVL         AX, R11; \
	SHRQ         $32, AX; \
	VPBROADCASTD (BX)(R11*4), Y9; \
	VPBROADCASTD (BX)(AX*4), Y10; \
	VPBLENDD     $laneA, Y9, Y8, Y8; \
	VPBLENDD     $laneB, Y10, Y8, Y8

// LOAD_WORDS sets Y8 to the words for the positions in y, with one load for each.
#define LOAD_WORDS(y) \
	VPSRLD  $5, y, Y8; \
	VMOVDQU Y8, (SP); \
	LOAD_PAIR(0, 1, 2); \
	LOAD_PAIR(8, 4, 8); \
	LOAD_PAIR(16, 16, 32); \
	LOAD_PAIR(24, 64, 128)

// func maskMembers(m *mask, values unsafe.Pointer, n, size int, p *probe)
// It tests 32 rows at a time. If they fall in a window of 256 bits, as with ascending keys or a small set, it loads only that.
TEXT ·maskMembers(SB), NOSPLIT, $32-40
	MOVQ         m+0(FP), DI
	MOVQ         values+8(FP), SI
	MOVQ         n+16(FP), CX
	MOVQ         size+24(FP), R8
	MOVQ         p+32(FP), AX
	MOVQ         probe_bits(AX), BX
	MOVL         probe_lastWindow(AX), R9
	MOVL         probe_flip(AX), DX
	VPBROADCASTD probe_low(AX), Y14
	VPBROADCASTD probe_width(AX), Y13
	VPBROADCASTD probe_first(AX), Y12
	VPCMPEQD     Y11, Y11, Y11
	VPSRLD       $27, Y11, Y11            // 31

loop:
	CMPQ      R8, $2
	JEQ       load16
	JGT       load32
	VPMOVZXBD (SI), Y0
	VPMOVZXBD 8(SI), Y1
	VPMOVZXBD 16(SI), Y2
	VPMOVZXBD 24(SI), Y3
	ADDQ      $32, SI
	JMP       loaded

load32:
	VMOVDQU (SI), Y0
	VMOVDQU 32(SI), Y1
	VMOVDQU 64(SI), Y2
	VMOVDQU 96(SI), Y3
	ADDQ    $128, SI
	JMP     loaded

load16:
	VPMOVZXWD (SI), Y0
	VPMOVZXWD 16(SI), Y1
	VPMOVZXWD 32(SI), Y2
	VPMOVZXWD 48(SI), Y3
	ADDQ      $64, SI

loaded:
	POSITIONS(Y0, Y4)
	POSITIONS(Y1, Y5)
	POSITIONS(Y2, Y6)
	POSITIONS(Y3, Y7)

	// The window starts at the word of the first row.
	VMOVD        X0, R10
	SHRL         $5, R10
	CMPL         R10, R9
	CMOVLHI      R9, R10
	VMOVD        R10, X9
	VPSLLD       $5, X9, X9
	VPBROADCASTD X9, Y9
	VPSUBD       Y9, Y0, Y8
	VPSUBD       Y9, Y1, Y10
	VPOR         Y10, Y8, Y8
	VPSUBD       Y9, Y2, Y10
	VPOR         Y10, Y8, Y8
	VPSUBD       Y9, Y3, Y10
	VPOR         Y10, Y8, Y8
	VPSRLD       $8, Y8, Y8
	VPTEST       Y8, Y8
	JNZ          scattered
	VMOVDQU      (BX)(R10*4), Y10
	WINDOW_WORDS(Y0)
	TEST_BITS(Y0, Y4, 0)
	WINDOW_WORDS(Y1)
	TEST_BITS(Y1, Y5, 1)
	WINDOW_WORDS(Y2)
	TEST_BITS(Y2, Y6, 2)
	WINDOW_WORDS(Y3)
	TEST_BITS(Y3, Y7, 3)
	JMP          next

scattered:
	LOAD_WORDS(Y0)
	TEST_BITS(Y0, Y4, 0)
	LOAD_WORDS(Y1)
	TEST_BITS(Y1, Y5, 1)
	LOAD_WORDS(Y2)
	TEST_BITS(Y2, Y6, 2)
	LOAD_WORDS(Y3)
	TEST_BITS(Y3, Y7, 3)

next:
	ADDQ $4, DI
	SUBQ $32, CX
	JNZ  loop
	VZEROUPPER
	RET

// EXPAND appends the rows of byte i of the mask, whose first row is in Y14. It stores eight rows and keeps those that are set. The
// store stays within dst, because no more rows have been written than have been read.
#define EXPAND(i) \
	MOVBLZX   i(SI), AX; \
	VPMOVZXBD (BX)(AX*8), Y0; \
	VPADDD    Y14, Y0, Y0; \
	VMOVDQU   Y0, (DI)(DX*4); \
	POPCNTL   AX, AX; \
	ADDQ      AX, DX; \
	VPADDD    Y13, Y14, Y14

// func expandMask(dst *int32, m *mask, n int, positions *[256][8]byte) (written int)
TEXT ·expandMask(SB), NOSPLIT, $0-40
	MOVQ     dst+0(FP), DI
	MOVQ     m+8(FP), SI
	MOVQ     n+16(FP), CX
	MOVQ     positions+24(FP), BX
	XORL     DX, DX
	VPXOR    Y14, Y14, Y14
	VPCMPEQD Y13, Y13, Y13
	VPSRLD   $31, Y13, Y13
	VPSLLD   $6, Y13, Y12         // 64
	VPSLLD   $3, Y13, Y13         // 8

loop:
	CMPQ (SI), $0
	JEQ  empty
	EXPAND(0)
	EXPAND(1)
	EXPAND(2)
	EXPAND(3)
	EXPAND(4)
	EXPAND(5)
	EXPAND(6)
	EXPAND(7)

next:
	ADDQ $8, SI
	SUBQ $64, CX
	JNZ  loop
	MOVQ DX, written+32(FP)
	VZEROUPPER
	RET

empty:
	VPADDD Y12, Y14, Y14
	JMP    next

// func filterRows(dst, sel *int32, n int, bitmap *byte, size int, positions *[256][8]byte) (read, written int)
// n is a positive multiple of 8, and size at least 32. Eight rows usually fall in a window of 256 bits, which takes one load. The
// routine stops at a row that is outside the bitmap.
TEXT ·filterRows(SB), NOSPLIT, $0-64
	MOVQ     dst+0(FP), DI
	MOVQ     sel+8(FP), SI
	MOVQ     n+16(FP), R12
	MOVQ     bitmap+24(FP), R8
	MOVQ     size+32(FP), R9
	MOVQ     positions+40(FP), BX
	LEAQ     -32(R9), R10         // the last byte at which a window can start
	XORL     CX, CX               // rows read
	XORL     DX, DX               // rows written
	VPCMPEQD Y13, Y13, Y13
	VPSRLD   $27, Y13, Y14        // 31
	VPSLLD   $8, Y13, Y13         // ^255

loop:
	VMOVDQU      (SI)(CX*4), Y0
	MOVL         (SI)(CX*4), AX
	SHRL         $3, AX
	CMPL         AX, R10
	CMOVLHI      R10, AX
	LEAL         (AX*8), R11
	VMOVD        R11, X1
	VPBROADCASTD X1, Y1
	VPSUBD       Y1, Y0, Y1
	VPTEST       Y13, Y1
	JNZ          scattered
	VPSRLD       $5, Y1, Y2
	VPERMD       (R8)(AX*1), Y2, Y2
	VPANDN       Y14, Y1, Y1
	VPSLLVD      Y1, Y2, Y2
	VMOVMSKPS    Y2, AX
	VPMOVZXBD    (BX)(AX*8), Y1
	VPERMD       Y0, Y1, Y0
	VMOVDQU      Y0, (DI)(DX*4)
	POPCNTL      AX, AX
	ADDQ         AX, DX
	ADDQ         $8, CX

next:
	CMPQ CX, R12
	JLT  loop

done:
	MOVQ CX, read+48(FP)
	MOVQ DX, written+56(FP)
	VZEROUPPER
	RET

scattered:
	MOVL    (SI)(CX*4), R11
	MOVL    R11, AX
	SHRL    $3, AX
	CMPQ    AX, R9
	JCC     done
	MOVBLZX (R8)(AX*1), AX
	MOVL    R11, (DI)(DX*4)
	ANDL    $7, R11
	BTL     R11, AX
	ADCQ    $0, DX
	INCQ    CX
	TESTQ   $7, CX
	JNZ     scattered
	JMP     next
