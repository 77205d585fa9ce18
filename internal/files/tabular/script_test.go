package tabular

import (
	"bytes"
	"compress/gzip"
	"context"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestScript: statements come as UTF-8 without a mark, and bytes that are no text stay.
func TestScript(t *testing.T) {
	for _, c := range []struct{ file, want string }{
		{"\xff\xfed\x00o\x00 \x001\x00", "do 1"},
		{"\xef\xbb\xbfdo 1", "do 1"},
		{"do '\xff\x00'", "do '\xff\x00'"},
		{"", ""},
	} {
		var packed bytes.Buffer
		z := gzip.NewWriter(&packed)
		_, err := z.Write([]byte(c.file))
		require.NoError(t, err)
		require.NoError(t, z.Close())
		for _, content := range []string{c.file, packed.String()} {
			in, err := File{Name: "f", Open: func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader([]byte(content))), nil }}.Script(context.Background(), nil)
			require.NoError(t, err)
			text, err := io.ReadAll(in)
			require.NoError(t, err)
			require.Equal(t, c.want, string(text))
			require.NoError(t, in.Close())
		}
	}
}
