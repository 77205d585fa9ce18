package wire

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLongNameEndsWithWholeCharacter(t *testing.T) {
	require.Equal(t, strings.Repeat("中", 85), textForm{}.name(strings.Repeat("中", 90)))
}
