package userlock

import (
	"bytes"
	"slices"

	"github.com/scree-db/scree/codec/datum"
)

// Journal lists the acquisitions that a connection has not released, so that a statement can release its own before it runs again.
// The zero value is empty.
type Journal struct {
	count    uint64  // of all acquisitions
	entries  []entry // in ascending order of number
	reserved []entry // likewise; see ReserveSince
}

type entry struct {
	number uint64
	name   datum.Datum
}

func (e entry) is(name datum.Datum) bool { return bytes.EqualFold(e.name.Bytes(), name.Bytes()) }

// Mark is a position in a Journal. The zero value precedes all acquisitions.
type Mark struct {
	count uint64
	held  int // the number of entries then
}

// Mark returns the present position.
func (j *Journal) Mark() Mark { return Mark{j.count, len(j.entries)} }

// CanReturnTo reports whether all acquisitions from before a mark are still held. A release cannot be undone, because another
// connection may have taken the lock.
func (j *Journal) CanReturnTo(m Mark) bool {
	return m.held == 0 || len(j.entries) >= m.held && j.entries[m.held-1].number <= m.count
}

// Acquired records a successful GET_LOCK.
func (j *Journal) Acquired(name datum.Datum) {
	j.count++
	j.entries = append(j.entries, entry{j.count, name.Clone()})
}

// Released removes the last acquisition of a name.
func (j *Journal) Released(name datum.Datum) {
	for i, e := range slices.Backward(j.entries) {
		if e.is(name) {
			j.entries = slices.Delete(j.entries, i, i+1)
			return
		}
	}
}

// TakeSince removes the acquisitions after a mark, and returns their names.
func (j *Journal) TakeSince(m Mark) []datum.Datum { return namesOf(cutSince(&j.entries, m)) }

// ReserveSince turns the acquisitions after a mark into reservations. The connection still holds them, so the next attempt of its
// statement gets those locks at once. The statement must release the result of TakeReserved when it ends.
func (j *Journal) ReserveSince(m Mark) { j.reserved = append(j.reserved, cutSince(&j.entries, m)...) }

// TakeReserved removes the reservations after a mark, and returns their names.
func (j *Journal) TakeReserved(m Mark) []datum.Datum { return namesOf(cutSince(&j.reserved, m)) }

// IsReserved reports whether the connection holds a lock only through reservations.
func (j *Journal) IsReserved(name datum.Datum) bool {
	named := func(e entry) bool { return e.is(name) }
	return slices.ContainsFunc(j.reserved, named) && !slices.ContainsFunc(j.entries, named)
}

// cutSince removes the entries after a mark from a list. The result is valid until the list grows.
func cutSince(list *[]entry, m Mark) (removed []entry) {
	n := len(*list)
	for n > 0 && (*list)[n-1].number > m.count {
		n--
	}
	*list, removed = (*list)[:n], (*list)[n:]
	return removed
}

func namesOf(entries []entry) (names []datum.Datum) {
	for _, e := range entries {
		names = append(names, e.name)
	}
	return names
}
