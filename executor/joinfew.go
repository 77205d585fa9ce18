package executor

import (
	"context"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
)

// fewFound drops rows of a scan before their keys are decoded, where a join drops most of them: the key is one column of integers, and numbers as
// they are stored tell which are in the table.
type fewFound struct {
	key           int // the column; -1: there is no such key
	looked, found int
	members       *agg.Members // nil: not asked for yet
	sel           []int32
	// told: all rows of the last batch have partners, and nobody asks which.
	told, tells bool
}

const (
	// fewAfter is how many rows are looked at before it is known whether few have partners: fewShare of them, at most.
	fewAfter = 2 * column.BatchSize
	fewShare = 4
)

// readyFor looks for the key of a side that is a scan. tells: it is enough to know which rows have partners.
func (f *fewFound) readyFor(s *joinSide, tells bool) {
	f.key, f.tells = -1, tells
	if len(s.keys) == 1 && s.convert[0] == nil && s.filter == nil {
		f.key = s.refs[0]
	}
}

func (f *fewFound) note(looked, found int) {
	if f.members == nil {
		f.looked, f.found = f.looked+looked, f.found+found
	}
}

// next is the next batch of a scan, perhaps without rows that find nothing.
func (f *fewFound) next(ctx context.Context, scan Scan, build *buildSide) (Batch, error) {
	for f.told = false; ; {
		b, err := scan.NextRows(ctx)
		if err != nil || !f.applies(build) {
			return b, err
		}
		if b.Cols[f.key] == nil {
			if err := scan.LoadEncoded(f.key, b.Sel); err != nil {
				return Batch{}, err
			}
		}
		numbers, ok := b.Cols[f.key].(*column.Packed)
		if !ok || numbers.NullN() > 0 {
			return b, nil
		}
		if f.sel = f.members.Among(numbers, b.Sel, f.sel[:0]); len(f.sel) > 0 {
			b.Sel, f.told = f.sel, f.tells
			return b, nil
		}
	}
}

func (f *fewFound) applies(build *buildSide) bool {
	if f.members != nil {
		return true
	}
	if f.key < 0 || f.looked < expr.Threshold(build.x, fewAfter, loweredBatchRows) || build.grouper == nil {
		return false
	}
	if f.found < f.looked/fewShare {
		f.members = build.grouper.Members()
	}
	if f.members == nil {
		f.key = -1
	}
	return f.members != nil
}
