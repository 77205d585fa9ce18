package coprocessor

import (
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/storage/columnar"
)

// Converting a TIMESTAMP column equals converting each value, and the converted zone map still bounds the values. This includes
// times when clocks go back and offsets that are not whole minutes.
func TestTimestampColumnConvertsLikeSingleValues(t *testing.T) {
	ft := &tipb.FieldType{Tp: column.TypeTimestamp, Decimal: 6}
	for _, name := range []string{"Europe/Berlin", "Asia/Kathmandu", "America/St_Johns", "Africa/Monrovia", "Antarctica/Troll"} {
		loc, err := value.LoadZone(name)
		require.NoError(t, err)
		times := newLocalTimes(ft, loc)
		rapid.Check(t, func(t *rapid.T) {
			b := column.NewBuilder(ft, 0)
			var want []uint64
			from := rapid.Int64Range(0, 2_000_000_000).Draw(t, "from")
			least, most := value.Time(1<<63), value.Time(0)
			for range rapid.IntRange(1, 20).Draw(t, "rows") {
				second := from + rapid.Int64Range(0, 20_000).Draw(t, "second")
				utc := value.FromUnixMicro(second*1_000_000+rapid.Int64Range(0, 999_999).Draw(t, "micro"), time.UTC)
				local, err := utc.In(time.UTC, loc)
				require.NoError(t, err)
				b.AppendUint64(uint64(utc))
				want = append(want, uint64(local))
				least, most = min(least, utc), max(most, utc)
			}
			got, err := times.convert(b.Array())
			require.NoError(t, err)
			require.Equal(t, want, got.(*array.Uint64).Uint64Values())

			zone := columnar.Zone{Bounded: true, Min: columnar.Bound{Uint64: uint64(least)}, Max: columnar.Bound{Uint64: uint64(most)}}
			low, high := column.NewBuilder(ft, 0), column.NewBuilder(ft, 0)
			zoneInput{side: zoneMin, loc: loc}.append(zone, low)
			zoneInput{side: zoneMax, loc: loc}.append(zone, high)
			for _, v := range want {
				require.LessOrEqual(t, low.U64[0], v)
				require.GreaterOrEqual(t, high.U64[0], v)
			}
		})
	}
	require.Nil(t, newLocalTimes(ft, time.UTC))
}
