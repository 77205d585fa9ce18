package dml

import (
	"context"
	"slices"
)

// The rows of a chunk get their AUTO_INCREMENT values before it is known which of them are duplicates. As in MySQL, the value of a
// row that is not inserted passes to the next one. The new rows of a statement thus have consecutive values, and a client can count
// up from LAST_INSERT_ID().

// numberQueue has the generated values of a statement that no row has yet, in ascending order.
type numberQueue []uint64

func (q *numberQueue) pop() uint64 {
	least := (*q)[0]
	*q = slices.Delete(*q, 0, 1)
	return least
}

// dropThrough removes the values up to v.
func (q *numberQueue) dropThrough(v uint64) {
	n := 0
	for n < len(*q) && (*q)[n] <= v {
		n++
	}
	*q = slices.Delete(*q, 0, n)
}

// writeNumbered is writeRow with the least AUTO_INCREMENT value that is still unused, if row i has a generated one.
func (in *inserter) writeNumbered(ctx context.Context, known *lookup, i int, rowID int64) error {
	tg, r := in.tg, in.rows[i]
	if tg.autoInc < 0 || known.fresh && tg.keys == nil || tg.fields[tg.autoInc].AutoRandom != nil {
		return in.writeRow(ctx, known, i)
	}
	f, unused := tg.fields[tg.autoInc], &tg.unused
	own := positive(f, r[tg.autoInc])
	if !in.numbered[i] || own == tg.numbers.next { // a given value may be in use
		unused.dropThrough(own)
		return in.writeRow(ctx, known, i)
	}
	// The value stays in the queue until the row is inserted. An update that assigns it to another row removes it too.
	at, _ := slices.BinarySearch(*unused, own)
	*unused = slices.Insert(*unused, at, own)
	if least := (*unused)[0]; least != own {
		// known may lack the new keys. They are free, unless the statement itself has written them.
		r[tg.autoInc] = autoIncDatum(f, least)
		if skips, err := tg.skipsUnroutable(r); skips || err != nil {
			in.copies++
			return err
		}
		var err error
		if in.encoded[i], err = tg.encode(r, rowID+int64(i)); err != nil {
			return err
		}
	}
	return in.writeRow(ctx, known, i)
}
