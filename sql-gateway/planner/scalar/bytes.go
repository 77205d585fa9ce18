package scalar

import (
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// byteDependentFuncs are the functions whose result depends on the encoded bytes of a string.
var byteDependentFuncs = map[string]bool{
	"ascii": true, "length": true, "octet_length": true, "bit_length": true, "hex": true,
	"to_base64": true, "md5": true, "sha": true, "sha1": true,
	"sha2": true, "crc32": true, "compress": true, "aes_encrypt": true, "aes_decrypt": true,
}

// Bytes converts a string to the bytes of its character set. Strings are held in UTF-8 internally, so only those of other encodings
// need the conversion. Any other expression is returned unchanged.
func (b *Builder) Bytes(e *Expr) (*Expr, error) {
	if EvalOf(e.Type) != EvalString || e.IsNull() {
		return e, nil
	}
	set := charset.Find(e.Type.Charset)
	if set == nil || set.Native() {
		return e, nil
	}
	return b.Call(tipb.ScalarFuncSig_ToBinary, "to_binary", BinaryType(DisplayLen(e.Type)*set.MaxLen), e)
}

// Introduced builds a literal with a character set introducer, such as _latin1'...'. raw is decoded in that character set.
func (b *Builder) Introduced(raw []byte, charset string) (*Expr, error) {
	if charset == "binary" {
		return Const(datum.NewBytes(raw), WithFlag(BinaryType(len(raw)), column.FlagNotNull, 0)), nil
	}
	like, err := CollationOf(FromIntroducer, charset, b.TextSettings())
	if err != nil {
		return nil, err
	}
	text, ok := decode(raw, charset)
	if !ok {
		return nil, sqlerr.New(mysql.ErrInvalidCharacterString, charset, fmt.Sprintf("%X", raw))
	}
	return Const(datum.NewBytes(text), WithFlag(StringType(len(text), like.Type), column.FlagNotNull, 0)), nil
}

func decode(raw []byte, name string) (text []byte, ok bool) {
	set := charset.Find(name)
	if set == nil || set.Native() {
		return raw, utf8.Valid(raw)
	}
	return set.AppendDecoded(nil, raw)
}

// isTranscoded reports whether strings of a type are held in UTF-8 although their character set has another encoding.
func isTranscoded(ft *tipb.FieldType) bool {
	set := charset.Find(ft.Charset)
	return EvalOf(ft) == EvalString && set != nil && !set.Native()
}

// inCharset converts an operand for an operation on strings of type ft. If ft is binary, a text operand becomes the bytes of its
// character set. If ft is transcoded text, a binary operand is decoded in the character set of ft.
func (b *Builder) inCharset(e *Expr, ft *tipb.FieldType) (*Expr, error) {
	switch {
	case EvalOf(e.Type) != EvalString || EvalOf(ft) != EvalString:
		return e, nil
	case IsBinaryString(ft):
		return b.Bytes(e)
	case IsEnumSet(e.Type) && e.IsConst(): // key ranges are built from the name, not from the number
		return b.CastTo(e, StringType(DisplayLen(e.Type), e.Type))
	case isTranscoded(ft):
		return b.FromBytes(e, ft)
	}
	return e, nil
}

// Recoded is inCharset for a string that is mixed with others outside of a function call.
func (b *Builder) Recoded(e *Expr, ft *tipb.FieldType) (*Expr, error) {
	if IsBinaryString(e.Type) == IsBinaryString(ft) {
		return e, nil
	}
	return b.inCharset(e, ft)
}

// commonCharsetFuncs are the functions whose string arguments are converted to one character set.
var commonCharsetFuncs = map[string]bool{
	"concat": true, "concat_ws": true, "replace": true, "substring_index": true, "lpad": true, "rpad": true, "insert_func": true,
	"locate": true, "instr": true, "position": true, "strcmp": true, "find_in_set": true, "field": true, "elt": true,
	"make_set": true, "export_set": true,
}

// OneCharset converts the strings in args, in place, to a common character set. The conversion matters only where binary strings
// are mixed with text in an encoding other than UTF-8.
func (b *Builder) OneCharset(args []*Expr) (err error) {
	if !slices.ContainsFunc(args, func(e *Expr) bool { return EvalOf(e.Type) == EvalString && IsBinaryString(e.Type) }) {
		return nil
	}
	ft := b.TextType(-1, args...)
	for i, e := range args {
		if args[i], err = b.inCharset(e, ft); err != nil {
			return err
		}
	}
	return nil
}

// editingFuncs are the functions among commonCharsetFuncs that return a modified copy of their first argument.
var editingFuncs = map[string]bool{"replace": true, "substring_index": true, "lpad": true, "rpad": true, "insert_func": true}

// charsetOfFirst is OneCharset for editingFuncs: the first argument decides between text and bytes, whatever its coercibility.
func (b *Builder) charsetOfFirst(args []*Expr) (err error) {
	first := args[0].Type
	if args[0].IsNull() || IsBinaryString(first) == IsBinaryString(b.TextType(-1, args...)) {
		return b.OneCharset(args)
	}
	for i, e := range args {
		switch {
		case EvalOf(e.Type) != EvalString || IsBinaryString(e.Type) == IsBinaryString(first):
		case IsBinaryString(first):
			if e, err = b.Bytes(e); err == nil {
				args[i], err = b.CastTo(e, BinaryType(ByteLen(e.Type)))
			}
		default:
			args[i], err = b.FromBytes(e, first)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// ord builds ORD(s): the bytes of the first character, in the string's character set, as a number.
func ord(b *Builder, name string, a []*Expr) (*Expr, error) {
	if !isTranscoded(a[0].Type) {
		return b.Call(tipb.ScalarFuncSig_Ord, name, IntType(), a...)
	}
	e, err := b.Function("left", []*Expr{a[0], IntConst(1)})
	if err == nil {
		e, err = b.Function("hex", []*Expr{e})
	}
	if err == nil {
		e, err = b.Function("concat", []*Expr{b.TextConst("0"), e}) // so that the empty string yields 0
	}
	if err == nil {
		e, err = b.Function("conv", []*Expr{e, IntConst(16), IntConst(10)})
	}
	if err != nil {
		return nil, err
	}
	return b.As(e, EvalInt)
}
