package value

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// Malformed text is refused, although its length is that of a vector.
func TestMalformedTextIsNoVector(t *testing.T) {
	lists := []string{"[1,\u22122]", "\ufeff[1,2]", "[1,2]\u00a0 ", "0.1,0.25", "0.1 0.25", "[0.1,0.2", "{1,2.25}", `"[1,25]"`}
	for i, text := range append(lists, "ünknown", "no data.") {
		require.Zero(t, len(text)%4, text)
		_, err := ToVector([]byte(text), false)
		require.NotNil(t, err, text)
		_, err = ToVector([]byte(text), true)
		require.Equal(t, i < len(lists), err != nil, text)
	}
}

// The bytes of short vectors are often printable, but do not resemble text.
func TestBytesAreNoText(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200_000 {
		v := AppendVectorElement(AppendVectorElement(nil, float32(random.NormFloat64())), random.Float32())
		if got, err := ToVector(v, true); err != nil || !bytes.Equal(got, v) {
			t.Fatalf("%q: got %q, %v", v, got, err)
		}
	}
}

// Whatever ToVector accepts is a vector whose exact text reads back as the same bytes.
func FuzzToVector(f *testing.F) {
	for _, s := range []string{"[1, -0, 1e-45, 3.4e38]", "[]", "[inf]", "333?", "\x00\x00\xc0\x7f", "[\x00\x00]"} {
		f.Add([]byte(s), true)
	}
	f.Fuzz(func(t *testing.T, s []byte, isBytes bool) {
		v, err := ToVector(s, isBytes)
		if err != nil {
			return
		}
		require.Nil(t, CheckVector(v))
		again, err := ToVector(AppendVectorText(nil, v, VectorExact), isBytes)
		require.Nil(t, err)
		require.Equal(t, v, again)
	})
}
