package expr

import "github.com/pingcap/tipb/go-tipb"

// Signatures of MySQL functions that tipb does not define. They are above all of tipb's numbers. Gateways and stores exchange them,
// so an assigned number must never change.
const (
	SigAESEncrypt     tipb.ScalarFuncSig = 1_000_001 // mode, text, key[, iv[, kdf[, salt[, info]]]]
	SigAESDecrypt     tipb.ScalarFuncSig = 1_000_002
	SigUUIDToBin      tipb.ScalarFuncSig = 1_000_003 // uuid[, swap]
	SigBinToUUID      tipb.ScalarFuncSig = 1_000_004
	SigUUIDShort      tipb.ScalarFuncSig = 1_000_005
	SigSoundex        tipb.ScalarFuncSig = 1_000_006
	SigWeightString   tipb.ScalarFuncSig = 1_000_007 // text[, characters]
	SigFormatBytes    tipb.ScalarFuncSig = 1_000_008
	SigFormatPicoTime tipb.ScalarFuncSig = 1_000_009
	SigBenchmark      tipb.ScalarFuncSig = 1_000_010 // count, expression
	SigLikePattern    tipb.ScalarFuncSig = 1_000_011 // pattern, escape character
	SigRandSequence   tipb.ScalarFuncSig = 1_000_012 // seed

	SigExtractValue tipb.ScalarFuncSig = 1_000_013 // document, path
	SigUpdateXML    tipb.ScalarFuncSig = 1_000_014 // document, path, text

	SigBitAndBytes     tipb.ScalarFuncSig = 1_000_020
	SigBitOrBytes      tipb.ScalarFuncSig = 1_000_021
	SigBitXorBytes     tipb.ScalarFuncSig = 1_000_022
	SigBitNegBytes     tipb.ScalarFuncSig = 1_000_023
	SigShiftLeftBytes  tipb.ScalarFuncSig = 1_000_024
	SigShiftRightBytes tipb.ScalarFuncSig = 1_000_025
	SigBitCountBytes   tipb.ScalarFuncSig = 1_000_026

	SigJSONOverlaps     tipb.ScalarFuncSig = 1_000_040
	SigJSONSchemaValid  tipb.ScalarFuncSig = 1_000_041 // schema, document
	SigJSONSchemaReport tipb.ScalarFuncSig = 1_000_042
	SigJSONValue        tipb.ScalarFuncSig = 1_000_043 // document, path, type, ON EMPTY default, ON ERROR default, option bits

	SigWasmCall tipb.ScalarFuncSig = 1_000_060 // a marshalled wasm.Function, arguments
)

// extensionFunctions returns the implementations of these signatures.
func extensionFunctions() functions {
	return functions{
		SigAESEncrypt:       {spec: "sss?ssss:s", nulls: true, row: aesRow(true)},
		SigAESDecrypt:       {spec: "sss?ssss:s", nulls: true, row: aesRow(false)},
		SigUUIDToBin:        {spec: "s?i:s", row: uuidToBinRow},
		SigBinToUUID:        {spec: "s?i:s", row: binToUUIDRow},
		SigUUIDShort:        {spec: ":i", bind: bindUUIDShort, volatile: true},
		SigSoundex:          {spec: "s:s", row: soundexRow},
		SigWeightString:     {spec: "s?i:s", bind: bindWeightString},
		SigFormatBytes:      {spec: "r:s", row: formatBytesRow},
		SigFormatPicoTime:   {spec: "r:s", row: formatPicoTimeRow},
		SigBenchmark:        {spec: "ix:i", build: buildBenchmark, volatile: true},
		SigLikePattern:      {spec: "ss:s", row: likePatternRow},
		SigRandSequence:     {spec: "i:r", nulls: true, bind: bindRandSequence, volatile: true},
		SigExtractValue:     {spec: "ss:s", row: extractValueRow},
		SigUpdateXML:        {spec: "sss:s", row: updateXMLRow},
		SigWasmCall:         {spec: "sx*:x", build: buildWasmCall},
		SigBitAndBytes:      {spec: "ss:s", row: bytewiseRow("&", func(a, b byte) byte { return a & b })},
		SigBitOrBytes:       {spec: "ss:s", row: bytewiseRow("|", func(a, b byte) byte { return a | b })},
		SigBitXorBytes:      {spec: "ss:s", row: bytewiseRow("^", func(a, b byte) byte { return a ^ b })},
		SigBitNegBytes:      {spec: "s:s", row: bitNegBytesRow},
		SigShiftLeftBytes:   {spec: "si:s", row: shiftBytesRow(true)},
		SigShiftRightBytes:  {spec: "si:s", row: shiftBytesRow(false)},
		SigBitCountBytes:    {spec: "s:i", row: bitCountBytesRow},
		SigJSONOverlaps:     {spec: "jj:i", row: jsonOverlapsRow},
		SigJSONSchemaValid:  {spec: "jj:i", bind: bindJSONSchema((*schemaCall).valid)},
		SigJSONSchemaReport: {spec: "jj:j", bind: bindJSONSchema((*schemaCall).report)},
		SigJSONValue:        {spec: "jssssi:s", nulls: true, row: jsonValueRow},
	}
}
