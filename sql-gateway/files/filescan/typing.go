package filescan

import (
	"errors"
	"slices"

	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// Typing says how a statement chooses the types of its files. With the zero value, it guesses those of texts from a sample.
type Typing struct {
	// Whole makes the sample have all rows.
	Whole bool
	// Stored is true if the columns become those of a table, and InUTC if the session's times are in UTC, so that a DATETIME can
	// stand in for a TIMESTAMP. See tabular.Rule.Narrowed.
	Stored, InUTC bool

	wide []string // the columns that no narrow type holds
}

// Correct reports whether a statement has failed because of a guess, which the next Describe does not make.
func (ty *Typing) Correct(err error) bool {
	switch wrong, ok := errors.AsType[*tabular.GuessError](err); {
	case ok && wrong.Narrow == "" && !ty.Whole:
		ty.Whole = true
	case ok && wrong.Narrow != "" && !slices.Contains(ty.wide, wrong.Narrow):
		ty.wide = append(ty.wide, wrong.Narrow)
	default:
		return false
	}
	return true
}
