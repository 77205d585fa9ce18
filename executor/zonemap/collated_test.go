package zonemap

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

func zoneOfStrings(rows ...[]byte) column.Zone {
	return column.Zone{
		Rows: len(rows), Bounded: true,
		Min: column.Bound{Bytes: slices.MinFunc(rows, bytes.Compare)}, Max: column.Bound{Bytes: slices.MaxFunc(rows, bytes.Compare)},
	}
}

// The common prefix may end within a character, a contraction or padding.
func TestCollatedZonesKeepEveryRow(t *testing.T) {
	var zones collatedZones
	for _, id := range []int32{255, 45, 224, 246, 8, 266} {
		coll, err := value.CollatorByID(-id)
		require.NoError(t, err)
		rapid.Check(t, func(t *rapid.T) {
			letters := rapid.SampledFrom([]string{"aÁ \t\x00", "sßSt", "ийИк\u0306", "chHdl·", "เกขโ", "中丰가각\xff"}).Draw(t, "letters")
			draw := func() string {
				return strings.Join(rapid.SliceOfN(rapid.SampledFrom(strings.Split(letters, "")), 0, 3).Draw(t, "text"), "")
			}
			prefix := draw()
			rows := [][]byte{[]byte(prefix + draw()), []byte(prefix + draw())}
			for _, constant := range [][]byte{rows[0], []byte(draw()), []byte(prefix + draw())} {
				order := coll.Compare(rows[0], constant)
				for op, holds := range map[tipb.ScalarFuncSig]bool{
					tipb.ScalarFuncSig_LEInt: order <= 0, tipb.ScalarFuncSig_EQInt: order == 0, tipb.ScalarFuncSig_GEInt: order >= 0,
				} {
					require.True(t, !holds || zones.test(coll, op, constant)(zoneOfStrings(rows...)), "%q %v %q", rows, op, constant)
				}
			}
		})
	}
}

func TestCollatedZonesSkipOtherPrefixes(t *testing.T) {
	coll, err := value.CollatorByID(-255)
	require.NoError(t, err)
	zone := zoneOfStrings([]byte("Счёт-1200"), []byte("Счёт-1299"))
	for constant, kept := range map[string]bool{"СЧЕТ-1250": true, "счет-1300": false, "счет-1199": false, "": false} {
		require.Equal(t, kept, new(collatedZones).test(coll, tipb.ScalarFuncSig_EQInt, []byte(constant))(zone), constant)
	}
}
