package tablediff

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCanonicalJSON(t *testing.T) {
	canonical := func(text string) string {
		out, err := canonicalJSON([]byte(text))
		require.NoError(t, err)
		return string(out)
	}
	require.Equal(t, canonical(`{"n": 1, "dd": [{"b": 1, "a": "ü"}]}`), canonical(`{"dd":[{"a":"\u00fc","b":1}],"n":1}`))
	require.Equal(t, canonical(`{"a": ["base64:type15:eHh4\neA=="]}`), canonical(`{"a": ["base64:type15:eHh4eA=="]}`))
	for a, b := range map[string]string{"1.50": "1.5", "1": "1.0", "0.12345678901234567891": "0.12345678901234568"} {
		require.NotEqual(t, canonical(a), canonical(b))
	}
}
