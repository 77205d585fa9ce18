package backfill

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
)

// No payload makes the decoder panic, and what it decodes survives another round.
func FuzzEntries(f *testing.F) {
	f.Add(appendEntry(appendEntry(nil, 2, dml.Entry{Key: []byte("k"), Value: []byte("v"), Unique: true}), 0, dml.Entry{}))
	f.Add([]byte("\x00\x01\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01k"))
	f.Add([]byte("\x06\x00\x00"))
	f.Fuzz(func(t *testing.T, payload []byte) {
		const kinds = 3
		encode := func(from []byte) (to []byte, err error) {
			err = eachEntry(from, kinds, func(kind int, x dml.Entry) error {
				require.Less(t, kind, kinds)
				to = appendEntry(to, kind, x)
				return nil
			})
			return to, err
		}
		if once, err := encode(payload); err == nil {
			twice, err := encode(once)
			require.NoError(t, err)
			require.Equal(t, once, twice)
		}
	})
}

// Ranges have equal sizes, and a key that is more frequent than a range's share starts only one.
func TestQuantiles(t *testing.T) {
	for keys, want := range map[string]string{"": "", "a": "a", "abcdefghi": "adg", "aaaaaaabc": "abc", "abbbbbbbb": "ab"} {
		var sampled []sampledKey
		for _, k := range []byte(keys) {
			sampled = append(sampled, sampledKey{[]byte{k}, 10})
		}
		starts, size := quantiles(sampled, 3)
		got := ""
		for _, start := range starts {
			got += string(start)
		}
		require.Equal(t, want, got)
		require.Equal(t, 10*len(keys)*sampleStep, size)
	}
}
