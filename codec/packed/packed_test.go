package packed

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestArchiveRoundTrip(t *testing.T) {
	var w, copied Writer
	require.NoError(t, w.Add("numbers", binary.AppendVarint(binary.AppendUvarint(nil, 300), -5)))
	require.NoError(t, w.Add("empty", nil))
	for name, section := range Open(w.Bytes()) {
		copied.AddPacked(name, section)
	}
	a := Open(copied.Bytes())
	r := a.Section("numbers")
	require.Equal(t, uint64(300), r.Uvarint())
	require.Equal(t, int64(-5), r.Varint())
	require.False(t, r.More())
	r = a.Section("empty")
	require.False(t, r.More())
	require.Panics(t, func() { a.Section("none") })
}
