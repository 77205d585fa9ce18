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

// NIBBLES sets Y2 to the bits that the tables low and high have for both nibbles of x.
#define NIBBLES(x, low, high) \
	VPSRLW  $4, x, Y3;    \
	VPAND   Y15, x, Y2;   \
	VPAND   Y15, Y3, Y3;  \
	VPSHUFB Y2, low, Y2;  \
	VPSHUFB Y3, high, Y3; \
	VPAND   Y3, Y2, Y2

// STAGE advances the positions in AX over the continuation bytes in DX, and keeps those of class k.
#define STAGE(k, carry) \
	VPADDB    Y4, Y4, Y4;                       \
	VPMOVMSKB Y4, BX;                           \
	LEAQ      (DX)(AX*2), AX;                   \
	ADDQ      AX, carry;                        \
	MOVL      (classPattern_begins+4*k)(R8), AX; \
	ORL       carry, AX;                        \
	SHRQ      $32, carry;                       \
	ANDL      BX, AX

// func skipClasses(text *byte, n int, p *classPattern) int
// No continuation byte is in a class, so at most one position advances to each character.
TEXT ·skipClasses(SB), NOSPLIT, $0-32
	MOVQ           text+0(FP), SI
	MOVQ           n+8(FP), CX
	MOVQ           p+16(FP), R8
	XORL           R9, R9
	XORL           R10, R10
	XORL           R11, R11
	VBROADCASTI128 (classPattern_first+nibbles_low)(R8), Y8
	VBROADCASTI128 (classPattern_first+nibbles_high)(R8), Y9
	VBROADCASTI128 (classPattern_second+nibbles_low)(R8), Y10
	VBROADCASTI128 (classPattern_second+nibbles_high)(R8), Y11
	SPLAT(0xc0, X12, Y12)
	SPLAT(0x60, X13, Y13)
	SPLAT(0x70, X14, Y14)
	SPLAT(0x0f, X15, Y15)

loop:
	PREFETCHT0 1024(SI)
	VMOVDQU    (SI), Y0
	VMOVDQU    1(SI), Y1
	NIBBLES(Y0, Y8, Y9)
	VMOVDQA    Y2, Y4
	NIBBLES(Y1, Y10, Y11)
	VPAND      Y2, Y4, Y4
	VPSLLW     $4, Y4, Y2
	VPOR       Y2, Y4, Y4  // the high four bits of a byte have its classes
	VPSUBUSB   Y13, Y0, Y5 // negative for the lead bytes of three or four
	VPMOVMSKB  Y5, AX
	TESTL      AX, AX
	JNZ        wide

stages:
	VPCMPGTB  Y0, Y12, Y2
	VPMOVMSKB Y2, DX
	VPMOVMSKB Y4, AX
	STAGE(1, R9)
	STAGE(2, R10)
	STAGE(3, R11)
	JNZ       found
	ADDQ      $32, SI
	DECQ      CX
	JNZ       loop
	JMP       done

wide:
	VPAND          Y15, Y1, Y1
	VBROADCASTI128 (classPattern_middle+nibbles_low)(R8), Y6
	VPSHUFB        Y1, Y6, Y1
	VPAND          Y15, Y0, Y2
	VBROADCASTI128 (classPattern_lead+nibbles_low)(R8), Y6
	VPSHUFB        Y2, Y6, Y2
	VPAND          Y2, Y1, Y1
	VMOVDQU        2(SI), Y2
	VBROADCASTI128 (classPattern_last+nibbles_low)(R8), Y6
	VBROADCASTI128 (classPattern_last+nibbles_high)(R8), Y7
	NIBBLES(Y2, Y6, Y7)
	VPAND          Y2, Y1, Y1
	VPBLENDVB      Y5, Y1, Y4, Y4
	VPSUBUSB       Y14, Y0, Y5 // negative for the lead bytes of four
	VPXOR          Y2, Y2, Y2
	VPCMPGTB       Y5, Y2, Y5
	VPOR           Y5, Y4, Y4
	JMP            stages

found:
	BSFL AX, AX
	ADDQ AX, SI

done:
	SUBQ text+0(FP), SI
	MOVQ SI, ret+24(FP)
	VZEROUPPER
	RET

// func translateWide(keys, text *byte, positions *position, n int, l *wideLookups)
// A bitmap has the starts of the characters, so no iteration waits for the length of the previous one.
TEXT ·translateWide(SB), NOSPLIT, $0-40
	MOVQ keys+0(FP), DI
	MOVQ text+8(FP), SI
	MOVQ positions+16(FP), DX
	MOVQ n+24(FP), R13
	MOVQ l+32(FP), R8
	XORL R10, R10 // the position
	XORL R11, R11 // where the next character must begin
	SPLAT(0xbf, X12, Y12)

block:
	VMOVDQU   (SI), Y0
	VMOVDQU   32(SI), Y1
	VPCMPGTB  Y12, Y0, Y0
	VPCMPGTB  Y12, Y1, Y1
	VPMOVMSKB Y0, AX
	VPMOVMSKB Y1, R9
	SHLQ      $32, R9
	ORQ       AX, R9
	JZ        next
	PCALIGN   $32

character:
	TZCNTQ R9, R12
	CMPL   R12, R11
	JNE    fail

lookup:
	MOVL    R10, (DX)(R12*4)
	MOVBLZX (SI)(R12*1), BX
	MOVBLZX 1(SI)(R12*1), AX
	MOVBLZX 2(SI)(R12*1), CX
	CMPL    BX, $0xf0
	JEQ     emoji

rest:
	ANDL    $0x3f, AX
	ANDL    $0x3f, CX
	SHLL    $6, AX
	ORL     CX, AX
	MOVL    (wideLookups_leads+4)(R8)(BX*8), CX
	SHRXL   CX, AX, AX
	ADDL    wideLookups_leads(R8)(BX*8), AX
	MOVQ    wideLookups_chars(R8)(AX*8), BX
	MOVWLZX R10, CX
	MOVQ    BX, (DI)(CX*1)
	MOVBLZX (wideLookups_chars+wideChar_keyBytes)(R8)(AX*8), CX
	MOVBLZX (wideLookups_chars+wideChar_inBytes)(R8)(AX*8), R11
	ADDL    CX, R10
	ADDL    R12, R11
	BLSRQ   R9, R9
	JNZ     character

next:
	ADDQ $const_blockBytes, SI
	ADDQ $(const_blockBytes*position__size), DX
	SUBL $const_blockBytes, R11
	DECQ R13
	JNZ  block
	VZEROUPPER
	RET

fail:
	ADDL $(1<<(8*position_failed)), R10
	JMP  lookup

	// Emoji begin with F0 9F. The second byte then stands for the lead, which no other character has.
emoji:
	CMPL    AX, $0x9f
	JNE     rest
	MOVL    AX, BX
	MOVL    CX, AX
	MOVBLZX 3(SI)(R12*1), CX
	JMP     rest
