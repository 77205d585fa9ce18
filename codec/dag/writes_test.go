package dag

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
)

func decode(data []byte) (plan []byte, writes []Write, err error) {
	plan, rest, err := SplitWrites(RequestSelectWithWrites, data)
	if err != nil {
		return nil, nil, err
	}
	writes, err = DecodeWrites[Write](rest)
	return plan, writes, err
}

func TestWritesRoundTrip(t *testing.T) {
	writes := []Write{{[]byte("a"), []byte("1")}, {[]byte("b"), nil}, {[]byte("c"), bytes.Repeat([]byte("x"), 70000)}}
	data := EncodeWithWrites([]byte("plan"), writes)
	plan, got, err := decode(data)
	require.NoError(t, err)
	require.Equal(t, "plan", string(plan))
	require.Equal(t, writes, got)
	require.Error(t, new(tipb.DAGRequest).Unmarshal(EncodeWithWrites(nil, nil)), "older stores must not take the data for a plan")
}

func TestInvalidWrites(t *testing.T) {
	a, b := Write{Key: []byte("a")}, Write{Key: []byte("b")}
	many := make([]Write, MaxWrites+1)
	for i := range many {
		many[i].Key = binary.BigEndian.AppendUint32(nil, uint32(i))
	}
	for name, data := range map[string][]byte{
		"empty":          nil,
		"no marker":      {1, 0},
		"truncated plan": {0, 2, 1},
		"no value":       {0, 0, 1, 'a'},
		"empty key":      EncodeWithWrites(nil, []Write{{}}),
		"descending":     EncodeWithWrites(nil, []Write{b, a}),
		"duplicate":      EncodeWithWrites(nil, []Write{a, a}),
		"too many":       EncodeWithWrites(nil, many),
		"too large":      EncodeWithWrites(nil, []Write{{a.Key, make([]byte, MaxWriteBytes)}}),
	} {
		_, _, err := decode(data)
		require.Error(t, err, name)
	}
	_, _, err := decode(EncodeWithWrites(nil, many[:MaxWrites]))
	require.NoError(t, err)
}

func FuzzDecodeWrites(f *testing.F) {
	f.Add(EncodeWithWrites([]byte("plan"), []Write{{[]byte("a"), []byte("1")}, {[]byte("b"), nil}}))
	f.Fuzz(func(t *testing.T, data []byte) {
		plan, writes, err := decode(data)
		if err != nil {
			return
		}
		for i := 1; i < len(writes); i++ {
			require.Negative(t, bytes.Compare(writes[i-1].Key, writes[i].Key))
		}
		samePlan, sameWrites, err := decode(EncodeWithWrites(plan, writes))
		require.NoError(t, err)
		require.Equal(t, plan, samePlan)
		require.Equal(t, writes, sameWrites)
	})
}
