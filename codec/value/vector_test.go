package value

import (
	"testing"

	"github.com/stretchr/testify/require"
)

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
