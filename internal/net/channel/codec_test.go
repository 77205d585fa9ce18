package channel_test

import (
	"bytes"
	"testing"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/scree-db/scree/internal/net/channel"
)

// A decoded message does not share memory with gRPC's buffers.
func TestCodecCopiesBuffers(t *testing.T) {
	c := channel.Codec()
	require.Equal(t, "proto", c.Name())
	raw, err := (&coprocessor.Response{Data: []byte("payload")}).Marshal()
	require.NoError(t, err)
	var resp coprocessor.Response
	require.NoError(t, c.Unmarshal(mem.BufferSlice{mem.SliceBuffer(raw)}, &resp))
	clear(raw)
	require.Equal(t, "payload", string(resp.Data))

	out, err := c.Marshal(&resp)
	require.NoError(t, err)
	var again coprocessor.Response
	require.NoError(t, again.Unmarshal(out.Materialize()))
	require.Equal(t, resp.Data, again.Data)
	_, err = c.Marshal(struct{}{})
	require.Error(t, err)
}

// Messages without marshalling code survive the reuse of the buffers that they were encoded into and decoded from.
func TestCodecReusesBuffers(t *testing.T) {
	c := channel.Codec()
	sizes := []int{100, 1 << 16, 1<<16 - 9, 40_000, 40_000, 17 << 20}
	decoded := make([]wrapperspb.BytesValue, len(sizes))
	for i, size := range sizes {
		out, err := c.Marshal(wrapperspb.Bytes(bytes.Repeat([]byte{byte(i + 1)}, size)))
		require.NoError(t, err)
		require.NoError(t, c.Unmarshal(append(out, mem.SliceBuffer{}), &decoded[i]))
		out.Free()
	}
	for i, size := range sizes {
		require.Len(t, decoded[i].Value, size)
		require.Equal(t, size, bytes.Count(decoded[i].Value, []byte{byte(i + 1)}))
	}
}
