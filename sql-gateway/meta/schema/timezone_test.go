package schema

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A TIMESTAMP default stored by an earlier release has no UTC value, so it shows the same text in every time zone.
func TestTimestampDefaultOfStoredColumn(t *testing.T) {
	for record, want := range map[string]string{
		`{"type":{"tp":7},"has_default":true,"default":"2021-08-01 12:00:00"}`:                                     "2021-08-01 12:00:00",
		`{"type":{"tp":7},"has_default":true,"default":"2021-08-01 12:00:00","default_utc":"2021-08-01 10:00:00"}`: "2021-08-01 19:00:00",
	} {
		var c Column
		require.NoError(t, json.Unmarshal([]byte(record), &c))
		local, err := c.InZone(time.FixedZone("", 9*3600))
		require.NoError(t, err)
		require.Equal(t, want, local.Default)
	}
}
