package pairsort

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/spill"
)

// drain returns the keys in iteration order, and all pairs.
func drain(t *testing.T, s *Sorter) (keys []string, pairs map[string]string) {
	it, err := s.Sorted()
	require.NoError(t, err)
	pairs = map[string]string{}
	for {
		key, value, ok, err := it.Next()
		require.NoError(t, err)
		if !ok {
			require.NoError(t, it.Close())
			return keys, pairs
		}
		keys, pairs[string(key)] = append(keys, string(key)), string(value)
	}
}

// All pairs are returned in key order, for any keys and whether or not runs are spilled.
func TestSorted(t *testing.T) {
	for seed := range uint64(60) {
		rng := rand.New(rand.NewPCG(seed, 0))
		var memory *executor.Memory
		if seed%3 == 0 {
			memory = executor.NewMemory(8 << 10) // some runs are spilled
		}
		dir := spill.NewDir(new(spill.MemFS), "test", 0)
		s := New(memory, dir)
		s.runBytes = 1 + rng.Int64N(4<<10)
		want := map[string]string{}
		prefix := string(make([]byte, rng.IntN(12)))
		for n := range rng.IntN(2000) {
			key := fmt.Sprintf("%s%x", prefix, rng.Uint64()>>rng.IntN(64))
			if seed%4 == 1 {
				key = fmt.Sprintf("%s%08d", prefix, n)
			}
			if _, twice := want[key]; twice {
				continue
			}
			want[key] = fmt.Sprint(n)
			require.NoError(t, s.Add([]byte(key), []byte(want[key]), rng.IntN(2) == 0))
		}
		keys, got := drain(t, s)
		require.Equal(t, slices.Sorted(maps.Keys(want)), slices.Clip(append([]string(nil), keys...)), "seed %d", seed)
		require.Equal(t, want, got, "seed %d", seed)
		if len(keys) > 0 {
			require.Equal(t, keys[len(keys)-1], string(s.Greatest()))
		}
		require.NoError(t, s.Close())
		require.Zero(t, memory.Used())
		require.Zero(t, dir.Used())
	}
}

func TestDuplicates(t *testing.T) {
	for name, unique := range map[string][2]bool{"both": {true, true}, "first": {true, false}, "second": {false, true}} {
		t.Run(name, func(t *testing.T) {
			s := New(nil, nil)
			s.runBytes = 1
			require.NoError(t, s.Add([]byte("a"), []byte("1"), unique[0]))
			require.NoError(t, s.Add([]byte("a"), []byte("2"), unique[1]))
			it, err := s.Sorted()
			require.NoError(t, err)
			_, _, ok, err := it.Next()
			require.True(t, ok)
			require.NoError(t, err)
			_, _, _, err = it.Next()
			var twice *DuplicateError
			require.ErrorAs(t, err, &twice)
			require.Equal(t, "a", string(twice.Key))
			require.NoError(t, it.Close())
			require.NoError(t, s.Close())
		})
	}
	s := New(nil, nil)
	for range 3 {
		require.NoError(t, s.Add([]byte("a"), []byte("1"), false))
	}
	keys, _ := drain(t, s)
	require.Equal(t, []string{"a"}, keys)
	require.NoError(t, s.Close())
}

// A full disk causes an error instead of a lost pair.
func TestSpillErrorIsReturned(t *testing.T) {
	full := errors.New("no space")
	dir := spill.NewDir(&spill.MemFS{WriteErr: func(int) error { return full }}, "test", 0)
	s := New(executor.NewMemory(1), dir)
	s.runBytes = 1
	err := s.Add([]byte("a"), []byte("1"), false)
	if err == nil {
		_, err = s.Sorted()
	}
	require.ErrorIs(t, err, full)
	require.NoError(t, s.Close())
	require.Zero(t, dir.Used())
}
