package syntax

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnexpected(t *testing.T) {
	const prefix = "You have an error in your SQL syntax; unexpected "
	for _, c := range []struct {
		text string
		at   int
		want string
	}{
		{"selct 1", 0, "'selct' at column 1 (did you mean SELECT?) near 'selct 1' at line 1"},
		{"select 1 +", 10, "end of the statement at column 11 near '' at line 1"},
		{"select 'ü',\n 'ü' form t", 23, "'t' at column 11 near 't' at line 2"},
		{"select ,", 7, "',' at column 8 near ',' at line 1"},
	} {
		require.Equal(t, prefix+c.want, Unexpected(c.text, c.at, 0))
	}
}
