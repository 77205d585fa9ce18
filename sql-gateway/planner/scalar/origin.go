package scalar

import (
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Origin is where text comes from that has no collation of its own. It decides the collation and the coercibility; see CollationOf.
type Origin uint8

const (
	// FromConnection is a literal, a parameter, or the result of a function that takes no text, such as HEX.
	FromConnection Origin = iota
	// FromNumber is a number or a time where text is wanted.
	FromNumber
	// FromIntroducer is a literal that names its character set, or CHAR(... USING).
	FromIntroducer
	// FromConversion is CONVERT(... USING), or a CAST that names a character set.
	FromConversion
	// FromUUID is the result of BIN_TO_UUID.
	FromUUID
	// FromServer is a system variable, or a function such as USER() and DATABASE().
	FromServer
	// FromServerFunction is the result of a function that MySQL computes in its system character set, such as UUID().
	FromServerFunction
	// FromDescription is the result of CHARSET and COLLATION.
	FromDescription
	// FromJSON is the text of a JSON value.
	FromJSON
	// FromJSONTable is a column of JSON_TABLE that names no character set.
	FromJSONTable
	// FromTimeVariable is a time that a user variable holds.
	FromTimeVariable
	// FromCondition is an item of GET DIAGNOSTICS.
	FromCondition
	// FromFile is a field that LOAD DATA assigns to a user variable.
	FromFile
	// FromConflict is made of strings whose collations conflict; see coercionNone.
	FromConflict
)

// TextSettings are what the collation of text may depend on. The zero value suffices for the origins that depend on nothing:
// FromJSON, FromTimeVariable, FromCondition and FromConflict.
type TextSettings struct {
	Connection *tipb.FieldType
	Vars       Vars // may be nil
	// Defaults, unless they are zero, replace those of Vars.
	Defaults schema.CollationDefaults
	// Frozen is Builder.Frozen.
	Frozen bool
	// superseded is Builder.supersedes.
	superseded bool
}

// TextCollation is the result of CollationOf.
type TextCollation struct {
	// Type has the character set and the collation. It is shared, and never modified.
	Type *tipb.FieldType
	// Coercion and Yields are the fields of Expr. If Inherits is set, the operand's apply instead.
	Coercion         uint8
	Yields, Inherits bool
}

var (
	binText      = &tipb.FieldType{Tp: column.TypeVarString, Collate: -collateUTF8, Charset: "utf8mb4"}
	caselessText = &tipb.FieldType{Tp: column.TypeVarString, Collate: -collateUTF8General, Charset: "utf8mb4"}
)

const (
	collateUTF8General = 45 // utf8mb4_general_ci
	collateUTF8        = 46 // utf8mb4_bin
	collateSystem      = 33 // utf8mb3_general_ci
	systemCharset      = "utf8"
)

// CollationOf gives text its collation and coercibility. set is the character set that the statement names, if any. The rules are
// MySQL's wherever the cluster has MySQL's default collations. Where the default is binary, as in TiDB, UTF-8 text follows the
// connection instead, so that clients which ask for a case-insensitive collation get one.
func CollationOf(origin Origin, set string, s TextSettings) (TextCollation, error) {
	switch origin {
	case FromNumber:
		return TextCollation{Type: s.Connection, Coercion: 5}, nil
	case FromIntroducer, FromConversion:
		return s.ofCharset(origin, set)
	case FromUUID:
		if s.Frozen {
			return TextCollation{Type: binText, Coercion: 4}, nil
		}
	case FromServer, FromServerFunction, FromDescription:
		return s.ofServer(origin)
	case FromJSON:
		return TextCollation{Type: binText, Coercion: 2}, nil
	case FromJSONTable:
		if s.Connection.Charset != binText.Charset {
			return TextCollation{Type: binText, Coercion: 2}, nil
		}
		return TextCollation{Type: s.Connection, Coercion: 2}, nil
	case FromTimeVariable: // MySQL has latin1_swedish_ci, which also ignores case
		return TextCollation{Type: caselessText, Coercion: 2, Yields: true}, nil
	case FromCondition:
		return TextCollation{Type: &tipb.FieldType{Collate: -collateSystem, Charset: systemCharset}, Coercion: 2}, nil
	case FromFile:
		return s.ofFile(set)
	case FromConflict:
		return TextCollation{Type: binText, Coercion: coercionNone}, nil
	}
	return TextCollation{Type: s.Connection, Coercion: 4}, nil
}

func (s TextSettings) ofCharset(origin Origin, set string) (TextCollation, error) {
	usual, err := s.DefaultType(set)
	if err != nil {
		return TextCollation{}, err
	}
	out := TextCollation{Type: usual, Coercion: 4, Inherits: true}
	switch {
	case s.Frozen || IsBinCollation(usual) || IsBinaryString(usual):
		if isUTF8(usual.Charset) && isUTF8(s.Connection.Charset) {
			out.Type = s.Connection
		}
	case origin == FromConversion: // beside a column of another collation, MySQL fails
		out = TextCollation{Type: usual, Coercion: 2, Yields: true}
	}
	return out, nil
}

func (s TextSettings) ofServer(origin Origin) (TextCollation, error) {
	out := TextCollation{Type: s.Connection, Coercion: 3}
	if origin != FromServer {
		out.Coercion = 4
	}
	if s.Frozen {
		if origin == FromServerFunction {
			out.Type = binText
		}
		return out, nil
	}
	usual, err := s.DefaultType(systemCharset)
	if err == nil && !IsBinCollation(usual) {
		out.Type = usual
	}
	return out, err
}

// ofFile is utf8mb4, unless the statement names another character set.
func (s TextSettings) ofFile(set string) (TextCollation, error) {
	out := TextCollation{Coercion: 2, Yields: true}
	if id, ok := CollationID(s.variable("collation_database")); ok && set == "" && value.CharsetOf(id) == binText.Charset {
		out.Type = &tipb.FieldType{Collate: id, Charset: binText.Charset}
		return out, nil
	}
	if set == "" {
		set = binText.Charset
	}
	var err error
	out.Type, err = s.DefaultType(set)
	return out, err
}

// holdingAll returns the type with all characters that replaces ft. It is binary if ft is.
func (s TextSettings) holdingAll(ft *tipb.FieldType) (*tipb.FieldType, error) {
	if IsBinCollation(ft) {
		return binText, nil
	}
	usual, err := s.DefaultType(binText.Charset)
	if err == nil && IsBinCollation(usual) {
		return caselessText, nil
	}
	return usual, err
}

// DefaultType returns the string type with the default collation of a character set.
func (s TextSettings) DefaultType(set string) (*tipb.FieldType, error) {
	co, err := schema.DefaultCollation(set, s.variable)
	if err != nil {
		return nil, err
	}
	id := co.FieldTypeID()
	if s.superseded {
		id = value.SupersededID(id)
	}
	return &tipb.FieldType{Collate: id, Charset: co.Charset}, nil
}

func (s TextSettings) variable(name string) (val string) {
	if val = s.Defaults.Get(name); val == "" && s.Vars != nil {
		val, _ = s.Vars.SysVar(name, false)
	}
	return val
}

func isUTF8(set string) bool { return strings.HasPrefix(set, "utf8") }

// Apply gives e, which has the collation already, the coercibility.
func (c TextCollation) Apply(e *Expr) *Expr {
	if c.Inherits || EvalOf(e.Type) != EvalString || e.IsNull() {
		return e
	}
	out := *e
	out.Coercion, out.Yields = c.Coercion, c.Yields
	return &out
}

// FixedText returns a string type of flen characters for an origin that depends on no settings.
func FixedText(origin Origin, flen int) *tipb.FieldType {
	return StringType(flen, mustCollate(origin, TextSettings{}).Type)
}

// mustCollate is CollationOf without a named character set, which only an unknown default collation can make fail.
func mustCollate(origin Origin, s TextSettings) TextCollation {
	c, err := CollationOf(origin, "", s)
	if err != nil || c.Type == nil {
		panic("scalar: no collation for text of an origin")
	}
	return c
}

// TextSettings returns the settings of the expression that is being built.
func (b *Builder) TextSettings() TextSettings {
	return TextSettings{Connection: b.ConnType, Vars: b.Ctx.Vars, Defaults: b.Defaults, Frozen: b.Frozen, superseded: b.supersedes()}
}

// CollationOf returns the collation for an origin that names no character set.
func (b *Builder) CollationOf(origin Origin) TextCollation {
	return mustCollate(origin, b.TextSettings())
}

// TextFrom returns a constant text of an origin that names no character set.
func (b *Builder) TextFrom(origin Origin, text string) *Expr {
	c, e := b.CollationOf(origin), b.TextConst(text)
	e.Type = WithFlag(StringType(len(text), c.Type), column.FlagNotNull, 0)
	return c.Apply(e)
}
