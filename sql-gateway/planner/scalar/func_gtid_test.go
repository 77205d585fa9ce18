package scalar

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The expected results are those of MySQL 9.7.
func TestGTIDSetsParseAndSubtract(t *testing.T) {
	const a, b = "3e11fa47-71ca-11e1-9e33-c80aa9429562", "4e11fa47-71ca-11e1-9e33-c80aa9429562"
	for _, tc := range []struct{ x, y, rest string }{
		{a + ":23", a + ":21-57", ""},
		{"3E11FA47-71CA-11E1-9E33-C80AA9429562:21-57," + b + ":1:3-5:4-9", a + ":20-25", a + ":26-57,\n" + b + ":1:3-9"},
		{" " + a + ":1-3 , ", a + ":1-2:3", ""},
		{a + ":1-10", a + ":3-4:8," + b + ":5", a + ":1-2:5-7:9-10"},
		{a + ":1-2:4-6:8-12:20", a + ":2-4:6-9:11:30", a + ":1:5:10:12:20"},
		{a + ":5-3", "", ""},
		{"", a + ":1", ""},
	} {
		x, err := parseGTIDs(tc.x)
		require.NoError(t, err)
		y, err := parseGTIDs(tc.y)
		require.NoError(t, err)
		require.Equal(t, tc.rest, x.subtract(y).String(), "%s without %s", tc.x, tc.y)
	}
	for _, bad := range []string{"x", a, a + ":0-3", a + ":x", a + ":1-", "1:1"} {
		_, err := parseGTIDs(bad)
		require.ErrorContains(t, err, "Malformed GTID set", bad)
	}
}
