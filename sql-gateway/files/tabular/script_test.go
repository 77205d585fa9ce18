package tabular

import (
	"bytes"
	"compress/gzip"
	"context"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

// Script returns UTF-8 without a byte-order mark and leaves binary data unchanged.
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
			open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader([]byte(content))), nil }
			in, err := File{Name: "f", Open: open}.Script(context.Background(), nil)
			require.NoError(t, err)
			text, err := io.ReadAll(in)
			require.NoError(t, err)
			require.Equal(t, c.want, string(text))
			require.NoError(t, in.Close())
		}
	}
}
