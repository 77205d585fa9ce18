package scalar

import (
	"regexp"

	"github.com/scree-db/scree/codec/datum"
)

// finerDigits matches the seconds of a time that has digits after the microseconds, and captures what precedes those.
var finerDigits = regexp.MustCompile(`(:\d\d?\.\d{6})\d+`)

func (e *Expr) isTruncated() bool { return e.IsCol() && e.Col.Truncated }

// truncatedBeside truncates a constant text that is compared with truncated times. Rounded, it could differ from the cell that has
// the same text.
func (b *Builder) truncatedBeside(e, other *Expr) *Expr {
	if !other.isTruncated() || !e.IsConst() || e.ValueKind() != datum.Bytes || e.Hex {
		return e
	}
	return b.computed(e, func(_ *Builder, e *Expr) *Expr {
		return Const(datum.NewBytes(finerDigits.ReplaceAll(e.val.Bytes(), []byte("$1"))), e.Type)
	})
}
