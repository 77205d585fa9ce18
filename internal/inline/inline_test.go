package inline

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The room is handed out only once.
func TestValueIsNotReused(t *testing.T) {
	var v Value[int]
	first, second := v.Of(1), v.New()
	require.Same(t, &v.value, first)
	require.Equal(t, []int{1, 0}, []int{*first, *second})
}

// An append to a slice in the room does not write to the rest of the room.
func TestMake(t *testing.T) {
	var room [2]int
	require.Same(t, &room[0], &Make(room[:], 2)[0])
	require.Equal(t, []int{0, 7}, append(Make(room[:], 1), 7))
	require.Zero(t, room)
	require.Len(t, Make(room[:], 3), 3)
}
