package expr

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestShortQuotientsMatchIntegerDivision(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	xs, ys := []int64{0, 1, noWord, 1}, []int64{0, 0, 1, noWord}
	for i := range 50_000 {
		x, y := int64(r.Uint64())>>r.IntN(64), int64(r.Uint64())>>r.IntN(64)
		if i%2 == 0 && y != 0 { // nearly a whole number or a half
			x = x/y*y + r.Int64N(2)*(y/2) + r.Int64N(3) - 1
		}
		xs, ys = append(xs, x), append(ys, y)
	}
	for i := range 2 * 19 {
		q, short := quotient{factor: uint64(pow10(i / 2)), cut: i%2 == 0}, 0
		for k, got := range q.ofShort(xs, ys, nil) {
			if got == noWord {
				continue
			}
			short++
			if want, ok := q.of(xs[k], ys[k]); !ok || got != want || k < 4 {
				t.Fatalf("%d / %d by %+v: got %d, want %d", xs[k], ys[k], q, got, want)
			}
		}
		require.Greater(t, short, len(xs)/10)
	}
}
