package value

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The expected texts are those that MySQL stores in string columns of limited length.
func TestAppendFloatFitsWidth(t *testing.T) {
	for _, c := range []struct {
		x     float64
		width int
		want  string
	}{
		{1e16 / 3, UnlimitedFloatWidth, "3333333333333333.5"},
		{1e15, UnlimitedFloatWidth, "1e15"}, {1e-16, UnlimitedFloatWidth, "1e-16"},
		{1.2345678901234567e-5, ComputedFloatWidth, "1.2345678901234568e-5"},
		{1.2345678901234567e-5, ColumnFloatWidth, "0.000012345678901234568"},
		{123456.789, 5, "1.2e5"}, {1999.5, 5, "2000"}, {20200229, 5, "2e7"}, {1e-7, 5, "1e-7"}, {0.123456, 5, "0.123"},
	} {
		text, fits := AppendFloat([]byte("x"), c.x, 64, c.width)
		require.True(t, fits, c.want)
		require.Equal(t, "x"+c.want, string(text))
	}
	_, fits := AppendFloat(nil, -1e300, 64, 5)
	require.False(t, fits)
}
