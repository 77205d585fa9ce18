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

func TestScalarSeesNoNulls(t *testing.T) {
	t.Cleanup(func() { clear(handlers) })
	RegisterScalar(Signature{Name: "inverse", Params: []Type{Int64}, Returns: Int64}, func(args []Column, out *Result) error {
		for row, x := range args[0].Int64s() {
			out.Int64s()[row] = 100 / x
		}
		return nil
	})
	var in, out Result
	in.reset(Int64, 3)
	copy(in.Int64s(), []int64{4, 0, 5})
	in.SetNull(1)
	out.reset(Int64, 3)
	require.NoError(t, dispatch(opScalar, []byte("inverse"), []Column{in.Column}, &out))
	require.Equal(t, []int64{25, 0, 20}, out.Int64s())
	require.Equal(t, []bool{false, true, false}, []bool{out.IsNull(0), out.IsNull(1), out.IsNull(2)})
}
