package channel_test

import (
	"testing"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/mem"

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
