package sqlquote

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestIdentifierEscapesOnlyBackticks(t *testing.T) {
	require.Equal(t, "`a``; DROP TABLE t; ```", Identifier("a`; DROP TABLE t; `"))
	require.Equal(t, "`a\\'\"`", Identifier(`a\'"`))
}
