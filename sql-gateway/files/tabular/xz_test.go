package tabular

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/ulikunitz/xz"
)

// Of all prefixes of padded streams with several blocks, only those that end after a stream are accepted.
func TestTruncatedXz(t *testing.T) {
	const text = "id,v\n1,aaaaaaaaaaaaaaaaaaaaaaaa\n2,b\n3,c\n"
	var packed bytes.Buffer
	complete := map[int]string{}
	for i, config := range []xz.WriterConfig{{CheckSum: xz.CRC64}, {NoCheckSum: true}} {
		config.BlockSize, config.DictCap = 32, 4096
		w, err := config.NewWriter(&packed)
		require.NoError(t, err)
		_, err = io.WriteString(w, text)
		require.NoError(t, err)
		require.NoError(t, w.Close())
		for padding := 0; padding <= 16; padding += 4 {
			complete[packed.Len()+padding] = strings.Repeat(text, i+1)
		}
		packed.Write(make([]byte, 16))
	}
	for n := 4; n <= packed.Len(); n++ {
		prefix := bytes.NewReader(packed.Bytes()[:n])
		f := File{Name: "a.xz", Open: func() (io.ReadCloser, error) { return io.NopCloser(prefix), nil }}
		var got []byte
		r, err := f.decompress(t.Context(), nil)
		if err == nil {
			got, err = io.ReadAll(r)
			require.NoError(t, r.Close())
		}
		if want, ok := complete[n]; ok {
			require.NoError(t, err, n)
			require.Equal(t, want, string(got))
		} else {
			require.ErrorIs(t, err, errTruncated, n)
		}
	}
}
