package guest

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A scalar function may skip rows, and its result is NULL where an argument is.
func TestScalarResult(t *testing.T) {
	t.Cleanup(func() { clear(handlers) })
	RegisterScalar(Signature{Name: "Second", Params: []Type{String}, Returns: String}, func(args []Column, out *Result) error {
		out.SetBytes(1, args[0].Bytes(1))
		return nil
	})
	args := []Column{{typ: String, rows: 3, validity: []byte{0b011}, offsets: []uint32{0, 1, 3, 3}, data: []byte("abc")}}
	var out Result
	out.reset(String, 3)
	require.NoError(t, dispatch(opScalar, []byte("second"), args, &out))
	require.Equal(t, []uint32{0, 0, 2, 2}, out.offsets)
	require.Equal(t, "bc", string(out.Bytes(1)))
	require.Equal(t, []bool{false, false, true}, []bool{out.IsNull(0), out.IsNull(1), out.IsNull(2)})

	out.reset(Int64, 3)
	err := dispatch(opScalar, []byte("second"), args, &out)
	require.EqualError(t, err, "the module declares FUNCTION Second(TEXT) RETURNS TEXT")
}
