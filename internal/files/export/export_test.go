package export

import (
	"bufio"
	"database/sql"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInvalidUTF8IsRefused(t *testing.T) {
	const latin1 = "M\xfcller"
	for _, open := range []func(io.Writer) Writer{
		NewJSON, NewJSONLines, func(w io.Writer) Writer { return NewParquet(bufio.NewWriter(w), ParquetOptions{}) },
	} {
		require.ErrorIs(t, open(io.Discard).Head([]Column{{Name: latin1, Kind: "INT"}}), errNotUTF8)
		for kind, want := range map[string]error{"VARCHAR": errNotUTF8, "JSON": errNotUTF8, "ENUM": errNotUTF8, "BLOB": nil} {
			w := open(io.Discard)
			require.NoError(t, w.Head([]Column{{Name: "s", Kind: kind}}))
			require.ErrorIs(t, w.Row([]sql.RawBytes{sql.RawBytes(latin1)}), want, kind)
		}
	}
}
