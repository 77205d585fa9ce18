package process

import (
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A large allocation whose pages have not been touched does not hide the executable's resident pages.
func TestOutsideHeapWithUntouchedPages(t *testing.T) {
	var untouched strings.Builder
	untouched.Grow(1 << 30)
	require.Positive(t, outsideHeap())
	runtime.KeepAlive(&untouched)
}
