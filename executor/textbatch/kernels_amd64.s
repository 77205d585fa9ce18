//go:build !purego

#include "go_asm.h"
#include "textflag.h"

#define SPLAT(b, x, y) \
	MOVL         $b, AX; \
	VMOVD        AX, x;  \
	VPBROADCASTB x, y

// ROW adds the shuffle of one row of a table to sum; see toDifferences.
#define ROW(row, index, sum) \
	VBROADCASTI128 row, Y7;       \
	VPSHUFB        index, Y7, Y7; \
	VPXOR          Y7, sum, sum

#define ASCII_ROW(at) \
	VPSUBSB Y14, Y3, Y3; \
	ROW((lookups_ascii+at)(R8), Y3, Y2)

// ZEROS sets AX to the positions without a result.
#define ZEROS \
	VPCMPEQB  Y11, Y2, Y7; \
	VPMOVMSKB Y7, AX

// COMPACT appends those of the low eight bytes of x that the low bits of AX select, and consumes these bits.
#define COMPACT(x) \
	MOVBLZX AX, BX;          \
	SHRL    $8, AX;          \
	VMOVQ   (R9)(BX*8), X7;  \
	VPSHUFB X7, x, X7;       \
	VMOVQ   X7, (DI)(R10*1); \
	POPCNTL BX, BX;          \
	ADDL    BX, R10

// func translate(keys, text *byte, chunks *chunk, n int, l *lookups)
// A key is computed at the position of its character's first byte. Continuation bytes get zeros, which are removed.
TEXT ·translate(SB), NOSPLIT, $0-40
	MOVQ  keys+0(FP), DI
	MOVQ  text+8(FP), SI
	MOVQ  chunks+16(FP), DX
	MOVQ  n+24(FP), CX
	MOVQ  l+32(FP), R8
	LEAQ  ·compactions(SB), R9
	XORL  R10, R10             // bytes written
	XORL  R11, R11             // chunks that have failed
	VPXOR Y11, Y11, Y11
	SPLAT(0xc0, X12, Y12)
	SPLAT(0x3f, X13, Y13)
	SPLAT(16, X14, Y14)
	JMP   record

chunk:
	VMOVDQU        (SI), Y0
	VMOVDQU        1(SI), Y1
	VBROADCASTI128 lookups_ascii(R8), Y2
	VPSHUFB        Y0, Y2, Y2
	VMOVDQA        Y0, Y3
	ASCII_ROW(16)
	ASCII_ROW(32)
	ASCII_ROW(48)
	ASCII_ROW(64)
	ASCII_ROW(80)
	ASCII_ROW(96)
	ASCII_ROW(112)
	VPOR           Y0, Y1, Y7
	VPMOVMSKB      Y7, AX
	TESTL          AX, AX
	JNZ            mixed
	ZEROS
	TESTL          AX, AX
	JNZ            fail
	VMOVDQU        Y2, (DI)(R10*1)
	ADDL           $32, R10
	MOVL           $-1, chunk_kept(DX)
	JMP            next

mixed:
	VPADDB    Y0, Y0, Y7
	VPAND     Y0, Y7, Y7
	VPMOVMSKB Y7, AX      // lead bytes
	VPCMPGTB  Y1, Y12, Y7
	VPMOVMSKB Y7, BX
	CMPL      AX, BX      // continuation bytes must follow exactly these
	JNE       fail
	TESTL     AX, AX
	JZ        compact
	VPAND     Y13, Y1, Y3
	VPSUBB    Y14, Y3, Y4
	VPSUBB    Y14, Y4, Y5
	VPSUBB    Y14, Y5, Y6

	// The loop runs once for each distinct lead byte. A script has one or two.
page:
	BSFL           AX, BX
	VPBROADCASTB   (SI)(BX*1), Y8
	MOVBLZX        (SI)(BX*1), BX
	ANDL           $(const_pageSize-1), BX
	IMULL          $const_pageSize, BX
	LEAQ           lookups_pages(R8)(BX*1), BX
	VPCMPEQB       Y0, Y8, Y8
	VBROADCASTI128 (BX), Y9
	VPSHUFB        Y3, Y9, Y9
	ROW(16(BX), Y4, Y9)
	ROW(32(BX), Y5, Y9)
	ROW(48(BX), Y6, Y9)
	VPAND          Y8, Y9, Y9
	VPOR           Y9, Y2, Y2
	VPMOVMSKB      Y8, BX
	XORL           BX, AX
	JNZ            page

compact:
	ZEROS
	VPCMPGTB     Y0, Y12, Y7
	VPMOVMSKB    Y7, BX
	CMPL         AX, BX
	JNE          fail
	NOTL         AX
	MOVL         AX, chunk_kept(DX)
	VEXTRACTI128 $1, Y2, X4
	VPSRLDQ      $8, X2, X3
	VPSRLDQ      $8, X4, X5
	COMPACT(X2)
	COMPACT(X3)
	COMPACT(X4)
	COMPACT(X5)

next:
	ADDQ $32, SI
	ADDQ $chunk__size, DX
	DECQ CX

record:
	MOVW  R10, chunk_start(DX)
	MOVW  R11, chunk_failed(DX)
	TESTQ CX, CX
	JNZ   chunk
	VZEROUPPER
	RET

fail:
	INCL R11
	JMP  next

// func skipMismatches(text *byte, n int, needle *byte, size int) int
// It compares the first two bytes, one in the middle and the last. Of two-byte characters, these are mostly the second bytes.
TEXT ·skipMismatches(SB), NOSPLIT, $0-40
	MOVQ         text+0(FP), SI
	MOVQ         n+8(FP), CX
	MOVQ         needle+16(FP), DI
	MOVQ         size+24(FP), R8
	DECQ         R8
	MOVQ         R8, R9
	SHRQ         $1, R9
	ORQ          $1, R9
	VPBROADCASTB (DI), Y4
	VPBROADCASTB 1(DI), Y5
	VPBROADCASTB (DI)(R9*1), Y6
	VPBROADCASTB (DI)(R8*1), Y7

loop:
	VPCMPEQB  (SI), Y4, Y0
	VPCMPEQB  1(SI), Y5, Y1
	VPCMPEQB  (SI)(R9*1), Y6, Y2
	VPCMPEQB  (SI)(R8*1), Y7, Y3
	VPAND     Y0, Y1, Y0
	VPAND     Y2, Y3, Y2
	VPAND     Y0, Y2, Y0
	VPMOVMSKB Y0, AX
	TESTL     AX, AX
	JNZ       found
	ADDQ      $32, SI
	DECQ      CX
	JNZ       loop
	JMP       done

found:
	BSFL AX, AX
	ADDQ AX, SI

done:
	SUBQ text+0(FP), SI
	MOVQ SI, ret+32(FP)
	VZEROUPPER
	RET
