package mvcc

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// contents returns n bytes of each kind that large values have.
func contents(n int) map[string][]byte {
	random := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{}).Read(random) // never fails
	var records []byte
	for i := 0; len(records) < n; i++ {
		records = fmt.Appendf(records, `{"id": %d, "state": "waiting for a reply from the customer", "tags": []},`, i)
	}
	return map[string][]byte{"random": random, "constant": bytes.Repeat([]byte("x"), n), "records": records[:n]}
}

// A delta restores its value after any edits.
func TestDeltaRoundTrip(t *testing.T) {
	kinds, cases, made := contents(8000), 0, 0
	rapid.Check(t, func(t *rapid.T) {
		base := kinds[rapid.SampledFrom([]string{"random", "constant", "records"}).Draw(t, "kind")]
		base = base[rapid.IntRange(0, len(base)).Draw(t, "cut"):]
		value := slices.Clone(base)
		for range rapid.IntRange(0, 5).Draw(t, "edits") {
			from := rapid.IntRange(0, len(value)).Draw(t, "from")
			to := min(from+rapid.IntRange(0, 200).Draw(t, "removed"), len(value))
			value = slices.Replace(value, from, to, drawBytes(t, "inserted", 100)...)
		}
		cases++
		d := NewDelta(7, base, value)
		if d == nil {
			return
		}
		made++
		got, err := d.Apply([]byte("kept"), base)
		require.NoError(t, err)
		require.Equal(t, "kept"+string(value), string(got))
		require.EqualValues(t, 7, d.BaseTS())
	})
	require.Greater(t, made, cases*30/100)
}

// Columns before, between and after two blobs change their values and lengths. The delta does not grow with the blobs.
func TestDeltaOfRowIsSmall(t *testing.T) {
	for kind, blobs := range contents(1 << 20) {
		row := func(a, b, c string) []byte {
			return slices.Concat([]byte(a), blobs[:600_000], []byte(b), blobs[600_000:], []byte(c))
		}
		d := NewDelta(7, row("header 1", "some text between", "2026-01-01"), row("header 1000", "less", "2027-02-02 and more"))
		require.NotNil(t, d, kind)
		require.Less(t, len(d), 300, kind)
	}
	other := contents(1 << 20)
	require.Nil(t, NewDelta(7, other["random"], other["records"]))
}

func FuzzDelta(f *testing.F) {
	base := contents(400)["records"]
	f.Add([]byte(NewDelta(7, base, append([]byte("new"), base...))))
	f.Fuzz(func(t *testing.T, data []byte) {
		value, err := Delta(data).Apply(nil, base)
		if err != nil {
			require.ErrorIs(t, err, ErrCorrupt)
		}
		require.LessOrEqual(t, len(value), deltaGrowthMax*len(base))
	})
}
