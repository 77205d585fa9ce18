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
	"github.com/scree-db/scree/executor/zonemap"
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
			got, err := times.convert(b.Array(), nil)
			require.NoError(t, err)
			require.Equal(t, want, got.(*array.Uint64).Uint64Values())

			zone := columnar.Zone{Bounded: true, Min: columnar.Bound{Uint64: uint64(least)}, Max: columnar.Bound{Uint64: uint64(most)}}
			bounds := column.NewBuilder(ft, 0)
			zonemap.AppendBounds(bounds, &zone, loc)
			for _, v := range want {
				require.LessOrEqual(t, bounds.U64[0], v)
				require.GreaterOrEqual(t, bounds.U64[1], v)
			}
		})
	}
	require.Nil(t, newLocalTimes(ft, time.UTC))
}

// Late materialization leaves the rows that are not selected undefined. They may be invalid times, and must not be converted.
func TestTimestampColumnConvertsSelectedRows(t *testing.T) {
	ft := &tipb.FieldType{Tp: column.TypeTimestamp}
	loc, err := value.LoadZone("Asia/Kathmandu")
	require.NoError(t, err)
	b := column.NewBuilder(ft, 0)
	b.AppendUint64(uint64(value.MakeTime(2024, 2, 31, 0, 0, 0, 0)))
	b.AppendUint64(uint64(value.MakeTime(2024, 2, 1, 12, 0, 0, 0)))
	b.AppendNull()
	times, stored := newLocalTimes(ft, loc), b.Array()
	_, err = times.convert(stored, nil)
	require.Error(t, err)
	got, err := times.convert(stored, []int32{1, 2})
	require.NoError(t, err)
	require.EqualValues(t, value.MakeTime(2024, 2, 1, 17, 45, 0, 0), got.(*array.Uint64).Value(1))
	require.True(t, got.IsNull(2))
}
