package txnrpc

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

var (
	request  = &storage.BarrierRequest{TS: 1 << 58, Regions: []uint64{2, 300}, Timestamps: 2}
	response = &storage.BarrierResponse{Timestamps: []uint64{7, 1 << 58}, Barrier: storage.ReadBarrier{
		TS:        1 << 58,
		Positions: []storage.LogPosition{{Region: 2, Version: 3, Term: 4, Index: 500}},
		Pending:   []storage.PendingWrite{{Keys: [][]byte{{1}, {2, 3}}, Range: true}, {Keys: [][]byte{{}}}},
	}}
)

// Barriers survive their encoding. A truncated one is refused, since it could lack a pending write.
func TestBarrierEncoding(t *testing.T) {
	req, err := decodeRequest(encodeRequest(request))
	require.NoError(t, err)
	require.Equal(t, request, req)
	encoded := encodeResponse(response)
	resp, err := decodeResponse(encoded)
	require.NoError(t, err)
	require.Equal(t, response, resp)
	for n := range encoded {
		_, err := decodeResponse(encoded[:n])
		require.ErrorIs(t, err, errMalformed)
	}
}

// A piggyback reaches the store, and its results reach the client.
func TestPiggybackEncoding(t *testing.T) {
	client := &storage.Piggyback{Floor: true, Follower: 5, Regions: request.Regions, Validate: true}
	client.Reads = []storage.ReadRange{
		{Start: []byte{1}, End: []byte{}, TS: 7}, {Start: []byte{2}, End: []byte{3}, Mode: storage.RangeShared},
	}
	store, earlyLocks, err := decodeRequestHeader(encodeRequestHeader(client, true))
	require.NoError(t, err)
	require.True(t, earlyLocks)
	store.TS, store.Barrier, store.Synced = 9, &response.Barrier, response.Barrier.Positions
	require.NoError(t, decodeResponseHeader(encodeResponseHeader(store), client))
	require.Equal(t, store, client)
}

// Whatever decodes has an encoding that decodes alike.
func FuzzDecode(f *testing.F) {
	f.Add([]byte(encodeRequest(request)))
	f.Add([]byte(encodeResponse(response)))
	f.Fuzz(func(t *testing.T, data []byte) {
		checkRoundTrip(t, data, decodeRequest, encodeRequest)
		checkRoundTrip(t, data, decodeResponse, encodeResponse)
		checkRoundTrip(t, data, func(m blob) (*storage.Piggyback, error) {
			p, _, err := decodeRequestHeader(m)
			return p, err
		}, func(p *storage.Piggyback) blob { return encodeRequestHeader(p, false) })
		checkRoundTrip(t, data, func(m blob) (*storage.Piggyback, error) {
			p := new(storage.Piggyback)
			return p, decodeResponseHeader(m, p)
		}, encodeResponseHeader)
		if e := (envelope{body: new(blob)}); e.Unmarshal(data) == nil {
			again := make([]byte, e.Size())
			_, err := e.MarshalToSizedBuffer(again)
			require.NoError(t, err)
			require.Equal(t, data, again)
		}
	})
}

func checkRoundTrip[T any](t *testing.T, data blob, decode func(blob) (T, error), encode func(T) blob) {
	if m, err := decode(data); err == nil {
		again, err := decode(encode(m))
		require.NoError(t, err)
		require.Equal(t, m, again)
	}
}
