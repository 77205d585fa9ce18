package scalar

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

func stringFunctions() map[string]fnDef {
	return map[string]fnDef{
		"ascii": fixed("s", tipb.ScalarFuncSig_ASCII, IntType), "ord": {"s", ord},
		"bit_length": fixed("s", tipb.ScalarFuncSig_BitLength, IntType), "length": fixed("s", tipb.ScalarFuncSig_Length, IntType),
		"char_length": {"s", func(b *Builder, name string, a []*Expr) (*Expr, error) {
			return b.Call(pickBinary(a[0], tipb.ScalarFuncSig_CharLengthUTF8, tipb.ScalarFuncSig_CharLength), name, IntType(), a...)
		}},
		"concat": textual("ss*", tipb.ScalarFuncSig_Concat, lenOfAll), "concat_ws": textual("sss*", tipb.ScalarFuncSig_ConcatWS, lenJoined),
		"lower":   twoFaced("s", tipb.ScalarFuncSig_LowerUTF8, tipb.ScalarFuncSig_Lower, lenOfFirst),
		"upper":   twoFaced("s", tipb.ScalarFuncSig_UpperUTF8, tipb.ScalarFuncSig_Upper, lenOfFirst),
		"reverse": twoFaced("s", tipb.ScalarFuncSig_ReverseUTF8, tipb.ScalarFuncSig_Reverse, lenOfFirst),
		"left":    twoFaced("si", tipb.ScalarFuncSig_LeftUTF8, tipb.ScalarFuncSig_Left, lenArg(1)),
		"right":   twoFaced("si", tipb.ScalarFuncSig_RightUTF8, tipb.ScalarFuncSig_Right, lenArg(1)),
		"lpad":    twoFaced("sis", tipb.ScalarFuncSig_LpadUTF8, tipb.ScalarFuncSig_Lpad, lenPadded),
		"rpad":    twoFaced("sis", tipb.ScalarFuncSig_RpadUTF8, tipb.ScalarFuncSig_Rpad, lenPadded),
		"ltrim":   textual("s", tipb.ScalarFuncSig_LTrim, lenOfFirst), "rtrim": textual("s", tipb.ScalarFuncSig_RTrim, lenOfFirst),
		"repeat": textual("si", tipb.ScalarFuncSig_Repeat, lenRepeated), "replace": textual("sss", tipb.ScalarFuncSig_Replace, lenReplaced),
		"space":           textual("i", tipb.ScalarFuncSig_Space, lenSpace),
		"quote":           {"s", quote},
		"substring_index": textual("ssi", tipb.ScalarFuncSig_SubstringIndex, lenOfFirst),
		"substring":       {"si?i", substring},
		"locate":          {"ss?i", locate},
		"instr":           {"ss", instr},
		"position":        {"ss", locate},
		"insert_func": {"siis", func(b *Builder, name string, a []*Expr) (*Expr, error) {
			def := twoFaced("", tipb.ScalarFuncSig_InsertUTF8, tipb.ScalarFuncSig_Insert, lenOfAll)
			return def.make(b, "insert", a)
		}},
		"strcmp": {"ss", searched(tipb.ScalarFuncSig_Strcmp)}, "find_in_set": {"ss", searched(tipb.ScalarFuncSig_FindInSet)},
		"elt":      textual("iss*", tipb.ScalarFuncSig_Elt, lenLongest),
		"make_set": textual("iss*", tipb.ScalarFuncSig_MakeSet, lenOfSet), "field": {"xxx*", field},
		"hex": {"x", func(b *Builder, name string, a []*Expr) (_ *Expr, err error) {
			if isTemporal(a[0].Type) {
				if a[0], err = b.WithDeclaredDigits(a[0]); err != nil {
					return nil, err
				}
			}
			return b.byNumber(name, a[0], tipb.ScalarFuncSig_HexIntArg, tipb.ScalarFuncSig_HexStrArg, max(lenProduct(lenInBytes(a), 2), 16))
		}},
		"oct": {"x", inBase(8, tipb.ScalarFuncSig_OctInt)}, "bin": {"x", inBase(2, tipb.ScalarFuncSig_Bin)},
		"export_set": byCount("iss?si", 3, func(b *Builder, a []*Expr) *tipb.FieldType { return b.sizedText(lenOfBits, a) },
			tipb.ScalarFuncSig_ExportSet3Arg, tipb.ScalarFuncSig_ExportSet4Arg, tipb.ScalarFuncSig_ExportSet5Arg),
		"unhex":     sizedBinary("s", tipb.ScalarFuncSig_UnHex, lenUnhex),
		"to_base64": plainText("s", tipb.ScalarFuncSig_ToBase64, lenBase64), "from_base64": sizedBinary("s", tipb.ScalarFuncSig_FromBase64, lenFromBase64),
		"format":       {"xi?s", format},
		"format_bytes": {"x", amount(expr.SigFormatBytes)}, "format_pico_time": {"x", amount(expr.SigFormatPicoTime)},
		"soundex": textual("s", expr.SigSoundex, lenAtLeast(len("A000"), lenOfFirst)), "weight_string": {"x?si", weightString},
		"md5":            plainText("s", tipb.ScalarFuncSig_MD5, lenFixed(32)),
		"sha1":           plainText("s", tipb.ScalarFuncSig_SHA1, lenFixed(40)),
		"sha2":           plainText("si", tipb.ScalarFuncSig_SHA2, lenFixed(128)),
		"regexp_like":    {"ss?s", regexpLike},
		"regexp_substr":  textual("ss?iis", tipb.ScalarFuncSig_RegexpSubstrSig, lenOfFirst),
		"regexp_instr":   {"ss?iiis", regexpInstr},
		"regexp_replace": textual("sss?iis", tipb.ScalarFuncSig_RegexpReplaceSig, lenUnknown),
	}
}

func substring(b *Builder, name string, a []*Expr) (*Expr, error) {
	ft := b.TextType(lenArg(2)(a), a[0])
	if len(a) == 2 {
		return b.Call(pickBinary(a[0], tipb.ScalarFuncSig_Substring2ArgsUTF8, tipb.ScalarFuncSig_Substring2Args), "substring", ft, a...)
	}
	return b.Call(pickBinary(a[0], tipb.ScalarFuncSig_Substring3ArgsUTF8, tipb.ScalarFuncSig_Substring3Args), "substring", ft, a...)
}

// searchType is the integer type of a function that compares strings; it names the collation in which they are compared.
func (b *Builder) searchType(name string, args ...*Expr) (*tipb.FieldType, error) {
	like, err := b.mergeCollation(name, args...)
	if err != nil {
		return nil, err
	}
	ft := IntType()
	ft.Collate, ft.Charset = like.Collate, like.Charset
	return ft, nil
}

func searched(sig tipb.ScalarFuncSig) makeFn {
	return func(b *Builder, name string, a []*Expr) (*Expr, error) {
		ft, err := b.searchType(name, a...)
		if err != nil {
			return nil, err
		}
		return b.Call(sig, name, ft, a...)
	}
}

// MemberNumber builds FIND_IN_SET for a SET column, which MySQL answers with the position in the column's definition.
func (b *Builder) MemberNumber(member, set *Expr) (*Expr, error) {
	names := strings.Join(set.Type.Elems, ",")
	all := WithCoercion(Const(datum.NewString(names), StringType(len(names), set.Type)), set.Coercion)
	return b.EvaluateOnce([]*Expr{member}, func(once []*Expr) (*Expr, error) {
		found, err := b.Function("find_in_set", []*Expr{once[0], set})
		if err != nil {
			return nil, err
		}
		number, err := b.Function("find_in_set", []*Expr{once[0], all})
		if err != nil {
			return nil, err
		}
		return b.Function("if", []*Expr{found, number, found})
	})
}

// positionType is searchType for a search of needle in haystack. The haystack's collation applies, unless the needle is binary or
// has a COLLATE clause. By the frozen rules, it applies only if both are equally coercible.
func (b *Builder) positionType(name string, needle, haystack *Expr) (*tipb.FieldType, error) {
	yields := needle.Coercion == haystack.Coercion || !b.Frozen && needle.Coercion > 0 && !haystack.IsNull()
	if yields && !IsBinaryString(needle.Type) {
		return b.searchType(name, haystack)
	}
	return b.searchType(name, needle, haystack)
}

func regexpInstr(b *Builder, name string, a []*Expr) (*Expr, error) {
	ft, err := b.searchType(name, a[:2]...)
	if err != nil {
		return nil, err
	}
	return b.Call(tipb.ScalarFuncSig_RegexpInStrSig, name, ft, a...)
}

func instr(b *Builder, name string, a []*Expr) (*Expr, error) {
	ft, err := b.positionType(name, a[1], a[0])
	if err != nil {
		return nil, err
	}
	if ft.Charset == "binary" {
		return b.Call(tipb.ScalarFuncSig_Instr, name, ft, a...)
	}
	return b.Call(tipb.ScalarFuncSig_InstrUTF8, name, ft, a...)
}

func locate(b *Builder, name string, a []*Expr) (*Expr, error) {
	ft, err := b.positionType(name, a[0], a[1])
	if err != nil {
		return nil, err
	}
	sigs := [2]tipb.ScalarFuncSig{tipb.ScalarFuncSig_Locate2ArgsUTF8, tipb.ScalarFuncSig_Locate3ArgsUTF8}
	if ft.Charset == "binary" {
		sigs = [2]tipb.ScalarFuncSig{tipb.ScalarFuncSig_Locate2Args, tipb.ScalarFuncSig_Locate3Args}
	}
	return b.Call(sigs[len(a)-2], "locate", ft, a...)
}

func regexpLike(b *Builder, _ string, a []*Expr) (*Expr, error) {
	l, r, err := b.SameCollation(a[0], a[1], "regexp_like")
	if err != nil {
		return nil, err
	}
	ft := BoolType()
	ft.Collate, ft.Charset = l.Type.Collate, l.Type.Charset
	return b.Call(tipb.ScalarFuncSig_RegexpLikeSig, "regexp_like", ft, append([]*Expr{l, r}, a[2:]...)...)
}

// amount is a function that writes a number in a unit that suits it.
func amount(sig tipb.ScalarFuncSig) makeFn {
	return func(b *Builder, name string, a []*Expr) (*Expr, error) {
		x, err := b.As(a[0], EvalReal)
		if err != nil {
			return nil, err
		}
		return b.Call(sig, name, StringType(17, b.CollationOf(FromServerFunction).Type), x)
	}
}

// quote is QUOTE. It makes text of a binary string, whose bytes must then be valid UTF-8.
func quote(b *Builder, name string, a []*Expr) (*Expr, error) {
	ft := b.sizedText(lenAtLeast(len("NULL"), lenEscaped(2)), a)
	if like := b.CollationOf(FromConnection).Type; IsBinaryString(ft) && like.Charset == binText.Charset && !b.Frozen {
		ft = StringType(DisplayLen(ft), like)
	}
	return b.Call(tipb.ScalarFuncSig_Quote, name, ft, a...)
}

// HasWeight reports whether WEIGHT_STRING is defined for a type.
func HasWeight(ft *tipb.FieldType) bool { return EvalOf(ft) == EvalString && !IsEnumSet(ft) }

// weightString is WEIGHT_STRING(s [AS CHAR(n) | AS BINARY(n)]); of what is no string it is NULL.
func weightString(b *Builder, name string, a []*Expr) (*Expr, error) {
	text := b.MarkerAsText(a[0])
	args := []*Expr{text}
	if !HasWeight(text.Type) {
		return NullConst(), nil
	}
	if len(a) == 3 {
		if a[2].IsNull() || !a[2].IsConst() {
			return nil, sqlerr.New(mysql.ErrWrongArguments, name)
		}
		args = append(args, a[2])
		if strings.EqualFold(ConstText(a[1]), "binary") {
			var err error
			if args[0], err = b.CastTo(text, Declared(BinaryType(int(a[2].Value().Int64())))); err != nil {
				return nil, err
			}
		}
		if !b.Frozen {
			var err error
			if args, err = b.withoutSpacePadding(args[0], a[2], args[0] != text); err != nil {
				return nil, err
			}
		}
	}
	return b.Call(expr.SigWeightString, name, BinaryType(maxBlobLen), args...)
}

// withoutSpacePadding returns the arguments of expr.SigWeightString for a length. That signature always pads with spaces. MySQL
// pads AS BINARY(n) with zeros, and does not pad in a NO PAD collation.
func (b *Builder) withoutSpacePadding(text, length *Expr, asBinary bool) ([]*Expr, error) {
	c, err := value.CollatorByID(text.Type.Collate)
	switch {
	case err != nil:
	case asBinary:
		text, err = b.Function("rpad", []*Expr{text, length, Const(datum.NewBytes([]byte{0}), BinaryType(1))})
	case c.PadSpace():
		return []*Expr{text, length}, nil
	default:
		text, err = b.Function("left", []*Expr{text, length})
	}
	return []*Expr{text}, err
}

// format is FORMAT(number, digits[, locale]).
func format(b *Builder, name string, a []*Expr) (*Expr, error) {
	var err error
	switch numberClass(a[0]) {
	case EvalDecimal:
		a[0], err = b.As(a[0], EvalDecimal)
	case EvalInt:
		a[0], err = b.As(a[0], EvalInt)
	default:
		if a[0], err = b.As(a[0], EvalReal); err == nil && !b.Frozen && !a[1].IsVolatile() {
			a[0], err = b.roundedForFormat(a[0], a[1])
		}
	}
	if err != nil {
		return nil, err
	}
	if len(a) == 3 {
		if a[2], err = b.IfNull(a[2], b.TextConst("en_US")); err != nil {
			return nil, err
		}
		return b.Call(tipb.ScalarFuncSig_FormatWithLocale, name, StringType(lenFormatted(a[0]), b.ConnType), a...)
	}
	return b.Call(tipb.ScalarFuncSig_Format, name, StringType(lenFormatted(a[0]), b.ConnType), a...)
}

// roundedForFormat rounds a DOUBLE as ROUND does, so that both functions agree on a half.
func (b *Builder) roundedForFormat(x, digits *Expr) (*Expr, error) {
	negative, err := b.Compare(CmpLT, digits, IntConst(0))
	if err == nil {
		digits, err = b.Call(tipb.ScalarFuncSig_IfInt, "if", sameInt(digits.Type), negative, IntConst(0), digits)
	}
	if err != nil {
		return nil, err
	}
	return b.Call(tipb.ScalarFuncSig_RoundWithFracReal, "round", RealType(), x, digits)
}

// inBase writes an integer by sig; of other values, as CONV does, the digits at the front of their text.
func inBase(base int64, sig tipb.ScalarFuncSig) makeFn {
	return func(b *Builder, name string, a []*Expr) (*Expr, error) {
		if a[0].Hex {
			a[0] = HexNumber(a[0])
		}
		if EvalOf(a[0].Type) == EvalInt {
			return b.Call(sig, name, StringType(64, b.ConnType), a[0])
		}
		s, err := b.As(a[0], EvalString)
		if err != nil {
			return nil, err
		}
		return b.Call(tipb.ScalarFuncSig_Conv, name, StringType(64, b.ConnType), s, IntConst(10), IntConst(base))
	}
}

// byNumber makes a function that treats numbers and strings differently and gives a string.
func (b *Builder) byNumber(name string, e *Expr, num, str tipb.ScalarFuncSig, flen int) (*Expr, error) {
	if IsNumeric(e.Type) {
		v, err := b.As(e, EvalInt)
		if err != nil {
			return nil, err
		}
		return b.Call(num, name, StringType(flen, b.ConnType), v)
	}
	s, err := b.As(e, EvalString)
	if err != nil {
		return nil, err
	}
	return b.Call(str, name, StringType(flen, b.ConnType), s)
}

// field is FIELD(x, list): numbers are compared as numbers, other values as strings in the collation of x, and a mixture
// as DOUBLE.
func field(b *Builder, name string, a []*Expr) (*Expr, error) {
	et, sig := EvalReal, tipb.ScalarFuncSig_FieldReal
	ints, exact, strs := true, true, true
	for _, e := range a {
		if isPlainNull(e) {
			continue
		}
		class := EvalOf(e.Type)
		ints = ints && class == EvalInt
		exact = exact && (class == EvalInt || class == EvalDecimal)
		strs = strs && !IsNumeric(e.Type)
	}
	ft := IntType()
	var err error
	switch {
	case ints:
		et, sig = EvalInt, tipb.ScalarFuncSig_FieldInt
	case exact:
		return b.exactField(a)
	case strs:
		et, sig = EvalString, tipb.ScalarFuncSig_FieldString
		if a[0], err = b.AsText(a[0]); err == nil {
			ft, err = b.searchType(name, a[0])
		}
	}
	for i := range a {
		if err != nil {
			return nil, err
		}
		a[i], err = b.As(a[i], et)
	}
	if err != nil {
		return nil, err
	}
	return b.Call(sig, name, ft, a...)
}

// exactField is FIELD of decimals, for which tipb has no signature: IF(x = a, 1, IF(x = b, 2, 0)).
func (b *Builder) exactField(a []*Expr) (*Expr, error) {
	out := IntConst(0)
	for i := len(a) - 1; i > 0; i-- {
		eq, err := b.Compare(CmpEQ, a[0], a[i])
		if err != nil {
			return nil, err
		}
		if out, err = b.Call(tipb.ScalarFuncSig_IfInt, "if", IntType(), eq, IntConst(int64(i)), out); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// LikePattern converts a LIKE pattern and its escape character to a pattern with backslash escapes.
func (b *Builder) LikePattern(args []*Expr) (*Expr, error) {
	return b.convertAndMake(textual("ss", expr.SigLikePattern, lenUnknown), "like_pattern", args)
}
