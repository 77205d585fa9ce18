package scalar

import (
	"bytes"
	"unicode"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
)

// Drivers disagree on the wire type of a string: some send bytes as text, and others text as bytes. Many send times as text too.
// As in MySQL, the function that takes a client's parameter therefore decides how its string is read.

// isClientMarker reports whether e is a parameter of a prepared statement that no place has converted.
func (e *Expr) isClientMarker() bool {
	return e.param != nil && e.param.marker >= 0 && e.param.kind == ClientMarkers
}

func (e *Expr) isStringMarker() bool { return e.isClientMarker() && e.ValueKind() == datum.Bytes }

// MarkerAsText makes a binary parameter text of the connection, if that keeps its bytes and its place has not given it a type.
// Other expressions are unchanged.
func (b *Builder) MarkerAsText(e *Expr) *Expr {
	like := b.CollationOf(FromConnection).Type
	if !e.isStringMarker() || e.Yields || !IsBinaryString(e.Type) || like.Charset != binText.Charset ||
		!e.Is(func(d datum.Datum) bool { return utf8.Valid(d.Bytes()) }) {
		return e
	}
	out := *e
	out.Type = WithFlag(StringType(DisplayLen(e.Type), like), column.FlagMayBeBytes, 0)
	return &out
}

// ForwardedMarker is MarkerAsText for a parameter whose use is not known, as in a select list. With control characters it stays
// binary: it may be a vector or a geometry, and collations ignore them.
func (b *Builder) ForwardedMarker(e *Expr) *Expr {
	isControl := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	if !e.isStringMarker() || !IsBinaryString(e.Type) ||
		e.Is(func(d datum.Datum) bool { return bytes.ContainsFunc(d.Bytes(), isControl) }) {
		return e
	}
	return b.MarkerAsText(e)
}

// hasWidestType reports whether e is a parameter, or a variable with a string. MySQL does not look at their values to choose the
// type of a function.
func (b *Builder) hasWidestType(e *Expr) bool {
	return e.isClientMarker() || e.IsConst() && e.Yields && e.Coercion == 2 && e.hasVariable()
}

// LikePeers gives a string parameter the coercibility of the peer whose collation it has taken. Other expressions are unchanged.
func LikePeers(e *Expr, peers []*Expr) *Expr {
	for _, peer := range peers {
		if e.isStringMarker() && EvalOf(peer.Type) == EvalString && peer.Coercion == 2 && SameCollate(e.Type, peer.Type) {
			return AsVariable(e)
		}
	}
	return e
}

// positionalFuncs are the functions that count the characters of their first argument.
var positionalFuncs = map[string]bool{
	"char_length": true, "character_length": true, "left": true, "right": true, "substring": true, "substr": true, "mid": true,
	"reverse": true, "lpad": true, "rpad": true, "insert_func": true, "ord": true,
}

// keepsBytes reports whether the first argument of a function is a binary parameter that MarkerAsText must not convert: an
// address, or a string whose positions count bytes, as in MySQL. In ASCII, the bytes are also the characters.
func keepsBytes(function string, e *Expr) bool {
	hasLongCharacters := func(d datum.Datum) bool { return utf8.RuneCount(d.Bytes()) != len(d.Bytes()) }
	return e.isStringMarker() && IsBinaryString(e.Type) &&
		(function == "inet6_ntoa" || positionalFuncs[function] && e.Is(hasLongCharacters))
}

// markerAsBytes makes a text parameter a binary string. Other expressions are unchanged.
func markerAsBytes(e *Expr) *Expr {
	if !e.isStringMarker() || isTranscoded(e.Type) {
		return e
	}
	out := *e
	out.Type = BinaryType(DisplayLen(e.Type))
	return &out
}

// BitOperand is the operand of a bit operation that has no other to take its type from. MySQL reads a string parameter as bytes
// there.
func (b *Builder) BitOperand(e *Expr) *Expr {
	if e = withOwnLength(e); e.isStringMarker() {
		return markerAsBytes(e)
	}
	return e
}

// MarkerAsDate converts a parameter that spells a date, for a function that also takes a TIME and would read 2020-03-01 as
// 00:20:20. Other expressions are unchanged.
func (b *Builder) MarkerAsDate(e *Expr) *Expr {
	if !e.isStringMarker() || !e.Is(func(d datum.Datum) bool { return bytes.LastIndexByte(bytes.TrimSpace(d.Bytes()), '-') > 0 }) {
		return e
	}
	if date := b.computed(e, (*Builder).spelledTime); date != nil {
		return date
	}
	e.fixParameters() // another text may be a date
	return e
}

// MarkerAsClock is MarkerAsDate for a function that returns parts of the time of day. A number too is a date if
// it spells one.
func (b *Builder) MarkerAsClock(e *Expr) *Expr {
	if !e.isClientMarker() || e.IsNull() || !IsNumeric(e.Type) {
		return b.MarkerAsDate(e)
	}
	if date, err := b.As(e, EvalTime); err == nil && date.IsConst() && !date.IsNull() {
		return date
	}
	e.fixParameters() // another number may be a date
	return e
}
