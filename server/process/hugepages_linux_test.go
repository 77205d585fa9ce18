//go:build amd64 || arm64

package process

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReadOnlyMappings(t *testing.T) {
	const text = `00400000-02fbc000 r-xp 00000000 fe:00 99     /opt/my programs/scree
02fbc000-060ef000 r--p 02bbc000 fe:00 99     /opt/my programs/scree
060ef000-06b54000 rw-p 05cef000 fe:00 99     /opt/my programs/scree
06b54000-08bf5000 r--p 00000000 00:00 0
7f0000000000-7f0000001000 r-xp 00000000 fe:00 98     /other/opt/my programs/scree
`
	require.Equal(t, map[uintptr]uintptr{0x400000: 0x2fbc000, 0x2fbc000: 0x60ef000},
		maps.Collect(readOnlyMappings(text, "/opt/my programs/scree")))
}
