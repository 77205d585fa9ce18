package filescan

import (
	"errors"
	"slices"

	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// Typing says how a statement chooses the types of its files. With the zero value, it guesses those of texts from a sample.
type Typing struct {
	// Whole makes the sample have all rows of all files.
	Whole bool
	// Stored is true if the columns become those of a table, and InUTC if the session's times are in UTC, so that a DATETIME can
	// stand in for a TIMESTAMP. See tabular.Rule.Narrowed.
	Stored, InUTC bool

	wide []string // the columns that no narrow type holds
	// sampled has the tables of the current attempt that have samples, and scanned the paths of the files that the plans of
	// earlier attempts have kept. Samples have all rows of those, so that a file which the query skips decides nothing.
	sampled []*Table
	scanned map[string]bool
}

// Correct reports whether a statement has failed because of a guess, which the next Describe does not make.
func (ty *Typing) Correct(err error) bool {
	switch wrong, ok := errors.AsType[*tabular.GuessError](err); {
	case ok && wrong.Narrow == "" && !ty.Whole:
		ty.Whole = !ty.addScanned()
	case ok && wrong.Narrow != "" && !slices.Contains(ty.wide, wrong.Narrow):
		ty.wide = append(ty.wide, wrong.Narrow)
	default:
		return false
	}
	return true
}

// addScanned moves the planned files of sampled to scanned, and reports whether any was new.
func (ty *Typing) addScanned() bool {
	known := len(ty.scanned)
	if ty.scanned == nil {
		ty.scanned = make(map[string]bool)
	}
	for _, t := range ty.sampled {
		for i := range t.Files {
			if t.planned[i].Load() {
				ty.scanned[t.Files[i].Path] = true
			}
		}
	}
	ty.sampled = nil
	return len(ty.scanned) > known
}
