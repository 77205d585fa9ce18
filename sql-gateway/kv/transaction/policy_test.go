package transaction

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// TestPolicy shows each row of the table, and that it has precedence over the rows below it.
func TestPolicy(t *testing.T) {
	plain, locking := []Purpose{Incidental, Query, Latest, Unsettled}, []Purpose{LockingRead, Change, SkipLocked}
	waiting := []Purpose{LockingRead, Change}
	all := []level{repeatableRead, readCommitted, serializable}
	repeatable := []level{repeatableRead, serializable}
	for _, c := range []struct {
		name       string
		optimistic bool
		levels     []level
		purposes   []Purpose
		in         situation
		want       policy
	}{
		{"optimistic lock", true, repeatable, locking, situation{}, policy{unchanged, LockAtCommit}},
		{"optimistic lock, opening", true, repeatable, locking, situation{attempt: openingAttempt}, policy{unchanged, LockAtCommit}},
		{"optimistic query", true, repeatable, plain, situation{}, policy{snapshot, LockNone}},

		{"opening attempt", false, all, locking, situation{attempt: openingAttempt, readsFirst: true}, policy{unchanged, LockRows}},
		{"later attempt", false, all, locking, situation{attempt: laterAttempt, unlockedReads: true}, policy{newest, LockRows}},
		{"skip locked", false, all, []Purpose{SkipLocked}, situation{unlockedReads: true}, policy{newest, LockRows}},
		{"unlocked reads", false, all, waiting, situation{unlockedReads: true, readsFirst: true}, policy{known, LockRows}},
		{"reads first", false, all, waiting, situation{readsFirst: true}, policy{newest, LockRows}},
		{"locks first", false, all, waiting, situation{}, policy{lazilyNewest, LockRows}},
		{"locks first, nested", false, all, waiting, situation{nested: true, fixed: true}, policy{lazilyNewest, LockRows}},

		{"read committed", false, []level{readCommitted}, plain, situation{}, policy{newest, LockNone}},
		{"read committed, nested", false, []level{readCommitted}, plain, situation{nested: true, fixed: true}, policy{newest, LockNone}},
		{"latest", false, []level{repeatableRead}, []Purpose{Latest}, situation{nested: true, fixed: true}, policy{newest, LockNone}},
		{"latest, serializable", false, []level{serializable}, []Purpose{Latest}, situation{}, policy{snapshot, LockNone}},
		{"first query", false, repeatable, []Purpose{Query}, situation{}, policy{renewedSnapshot, LockNone}},
		{"later query", false, repeatable, []Purpose{Query}, situation{fixed: true}, policy{snapshot, LockNone}},
		{"nested query", false, repeatable, []Purpose{Query}, situation{nested: true}, policy{snapshot, LockNone}},
		{"nested, ranges", false, repeatable, []Purpose{Query}, situation{nested: true, ranges: true}, policy{renewedSnapshot, LockNone}},
		{"no plain query", false, repeatable, []Purpose{Incidental, Unsettled}, situation{}, policy{snapshot, LockNone}},
	} {
		in := c.in
		in.pessimistic = !c.optimistic
		for _, in.level = range c.levels {
			for _, in.purpose = range c.purposes {
				assert.Equal(t, c.want, in.policy(), "%s: %+v", c.name, in)
			}
		}
	}
}

func TestRangeLockPolicy(t *testing.T) {
	for in, want := range map[situation]rangeLock{
		{pessimistic: true, purpose: Change}:                                         noRanges,
		{ranges: true, pessimistic: true, purpose: Query}:                            noRanges,
		{ranges: true, purpose: Change}:                                              checkRanges,
		{ranges: true, pessimistic: true, purpose: Change, noGapLocks: true}:         awaitRanges,
		{ranges: true, pessimistic: true, purpose: LockingRead}:                      lockRanges,
		{ranges: true, pessimistic: true, purpose: LockingRead, level: serializable}: lockRanges,
	} {
		assert.Equal(t, want, in.rangeLock(), "%+v", in)
	}
}

func TestConsistentReadPolicy(t *testing.T) {
	for in, want := range map[situation]consistentRead{
		{pessimistic: true, fixed: true}:                                                   noConsistentRead,
		{ranges: true, fixed: true}:                                                        noConsistentRead,
		{ranges: true, pessimistic: true, level: serializable}:                             noConsistentRead,
		{ranges: true, pessimistic: true}:                                                  validatedSnapshot,
		{ranges: true, pessimistic: true, fixed: true}:                                     heldSnapshot,
		{ranges: true, pessimistic: true, fixed: true, level: readCommitted}:               validatedSnapshot,
		{ranges: true, pessimistic: true, fixed: true, level: readCommitted, nested: true}: heldSnapshot,
	} {
		assert.Equal(t, want, in.consistentRead(NoSources, true), "%+v", in)
		assert.Equal(t, noConsistentRead, in.consistentRead(InsertSources, false), "%+v", in)
	}
	update := situation{ranges: true, pessimistic: true, purpose: Change}
	assert.Equal(t, noConsistentRead, update.consistentRead(UpdateSources, true))
	update.noGapLocks = true
	assert.Equal(t, validatedSources, update.consistentRead(UpdateSources, true))
}

func TestReliancePolicy(t *testing.T) {
	query := situation{ranges: true, pessimistic: true, purpose: Query}
	change := situation{ranges: true, pessimistic: true, purpose: Change}
	committed := situation{ranges: true, pessimistic: true, purpose: Change, noGapLocks: true}
	for _, c := range []struct {
		in     situation
		action Action
		want   bool
	}{
		{query, NextStatement, true}, {change, NextStatement, true}, {change, UserLockCall, true},
		{query, anyRead, true}, {change, anyRead, false}, {committed, lockedRowsRead, false},
		{change, searchedRead, false}, {committed, searchedRead, true}, {change, unsearchedRead, true},
	} {
		assert.Equal(t, c.want, c.in.reliesOnLocks(c.action), "%+v", c)
	}
}
