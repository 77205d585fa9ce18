package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
)

// A truncated document is rejected, and a damaged one causes no panic.
func TestConvertDamagedJSON(t *testing.T) {
	doc := []byte("\x00\x01\x00\x18\x00\x0b\x00\x01\x00\x02\x0c\x00a" + "\x02\x00\x0c\x00\x05\xfd\xff\x0c\x0a\x00\x01x")
	got, err := convertJSON(doc)
	require.NoError(t, err)
	want, err := value.ParseJSON([]byte(`{"a": [-3, "x"]}`))
	require.NoError(t, err)
	require.Equal(t, want, got)
	for i := 1; i < len(doc); i++ {
		_, err := convertJSON(doc[:i])
		require.Error(t, err, "%d bytes", i)
		for b := range 256 {
			damaged := append([]byte(nil), doc...)
			damaged[i] = byte(b)
			require.NotPanics(t, func() { _, _ = convertJSON(damaged) })
		}
	}
}
