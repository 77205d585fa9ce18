package spelling

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNearest(t *testing.T) {
	names := []string{"customer", "lineitem", "nation", "orders", "part", "partsupp", "ID"}
	for word, want := range map[string]string{
		"linitem": "lineitem", "LINEITME": "lineitem", "order": "orders", "prat": "part", "partsup": "partsupp", "Übung": "",
		"customers": "customer", "people": "", "x": "", "": "", "nation": "nation", "idd": "ID",
	} {
		require.Equal(t, want, Nearest(word, names), word)
	}
	require.Equal(t, "; did you mean orders?", DidYouMean("ordres", names))
	require.Empty(t, DidYouMean("ordres", nil))
}
