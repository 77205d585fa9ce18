package load

import (
	"bytes"
	"io"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
)

// A file is decoded to UTF-8 according to its byte order mark or its declared character set. A binary file is left unchanged.
func TestLoadTextDecodesToUTF8(t *testing.T) {
	name := func(s string) *string { return &s }
	for _, c := range []struct {
		charset  *string
		in, want string
	}{
		{nil, "né", "né"}, {nil, "", ""}, {nil, "\xEF\xBB\xBFné", "né"},
		{name("latin1"), "\xEF\xBB\xBFné", "né"}, {nil, "\xFF\xFEn\x00\xE9\x00", "né"}, {nil, "\xFE\xFF\x00n\x00\xE9", "né"},
		{name("Latin1"), "n\xE9 \x80\x81", "né €\u0081"}, {name("gbk"), "\xD6\xD0\x95\x5C", "中昞"},
		{name("binary"), "\xEF\xBB\xBFn\xE9", "\xEF\xBB\xBFn\xE9"},
	} {
		text, err := newLoadText(bytes.NewReader([]byte(c.in)), c.charset)
		require.NoError(t, err)
		got, err := io.ReadAll(text)
		require.NoError(t, err)
		require.Equal(t, c.want, string(got), "%q", c.in)
	}
}

func FuzzLoadText(f *testing.F) {
	f.Add([]byte("\x80\x81\xFF,a"))
	f.Fuzz(func(t *testing.T, in []byte) {
		in = append([]byte("a,b"), in...) // rule out a byte order mark
		charset := "latin1"
		text, err := newLoadText(iotest.OneByteReader(bytes.NewReader(in)), &charset)
		require.NoError(t, err)
		got, err := io.ReadAll(text)
		require.NoError(t, err)
		back, ok := text.from.AppendEncoded(nil, got)
		require.True(t, ok)
		require.Equal(t, in, back)
	})
}
