package scalar

import (
	"regexp"

	"github.com/scree-db/scree/codec/datum"
)

// finerDigits matches the seconds of a time that has digits after the microseconds, and captures what precedes those.
var finerDigits = regexp.MustCompile(`(:\d\d?\.\d{6})\d+`)

// IsTruncated reports whether e is a Column that is Truncated.
func (e *Expr) IsTruncated() bool { return e.IsCol() && e.Col.Truncated }

// TruncatedTime drops the digits after the microseconds from a constant text that is compared with truncated times. Rounded, it
// could differ from the cell that has the same text. Other expressions are returned as they are.
func (b *Builder) TruncatedTime(e *Expr) *Expr {
	if !e.IsConst() || e.ValueKind() != datum.Bytes || e.Hex {
		return e
	}
	return b.computed(e, func(_ *Builder, e *Expr) *Expr {
		return Const(datum.NewBytes(finerDigits.ReplaceAll(e.val.Bytes(), []byte("$1"))), e.Type)
	})
}
