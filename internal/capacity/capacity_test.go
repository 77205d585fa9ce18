package capacity

import (
	"math"
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSizes(t *testing.T) {
	minimum := Sizes{ApplyLoops: 2, RaftWorkers: 2, Compactions: 2, ColumnarWorkers: 1, IngestBytes: 64 * mib}
	large := Sizes{ApplyLoops: 16, RaftWorkers: 4, Compactions: 8, ColumnarWorkers: 16, IngestBytes: 256 * mib, ParallelBackfill: true}
	for _, c := range []struct {
		name   string
		cores  int
		memory int64
		want   Sizes
	}{
		{"one core", 1, 1, minimum},
		{"two cores with much memory", 2, 1 << 40, minimum},
		{"many cores with little memory", 64, 256 * mib, Sizes{2, 2, 2, 1, 64 * mib, true}},
		{"32 cores", 32, 64 << 30, large},
		{"32 cores without a budget", 32, 0, large},
		{"limited by memory", 64, 2 << 30, Sizes{16, 8, 16, 2, 128 * mib, true}},
		{"upper bounds", 1024, math.MaxInt64, Sizes{64, 8, 32, 32, 1024 * mib, true}},
	} {
		require.Equal(t, c.want, Of(c.cores, c.memory), c.name)
	}
}

func TestLargerMachineNeverGetsLess(t *testing.T) {
	for cores := 1; cores <= 256; cores++ {
		for memory := int64(mib); memory <= 1<<40; memory *= 2 {
			sizes := reflect.ValueOf(Of(cores, memory))
			for _, larger := range []Sizes{Of(cores+1, memory), Of(cores, 2*memory)} {
				for i := range sizes.NumField() {
					if sizes.Field(i).CanInt() {
						require.GreaterOrEqual(t, reflect.ValueOf(larger).Field(i).Int(), sizes.Field(i).Int())
					}
				}
			}
		}
	}
}
