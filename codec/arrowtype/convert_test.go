package arrowtype

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
)

func TestEpochDaysMatchTheProlepticCalendar(t *testing.T) {
	for _, d := range [][3]int{{0, 1, 1}, {0, 2, 28}, {0, 3, 1}, {1, 1, 1}, {1970, 1, 1}, {9999, 12, 31}} {
		want := time.Date(d[0], time.Month(d[1]), d[2], 0, 0, 0, 0, time.UTC).Unix() / 86400
		require.EqualValues(t, want, EpochDays(value.MakeTime(d[0], d[1], d[2], 0, 0, 0, 0)), d)
	}
}
