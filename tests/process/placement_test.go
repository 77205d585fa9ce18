package process

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestPlacementPolicy checks that a table's replicas and leader move to the stores whose labels match its placement policy. The
// policy is visible at another gateway and in a restored backup.
func TestPlacementPolicy(t *testing.T) {
	parallel(t, light, 15)
	dir, offset := t.TempDir(), freeOffset(t)
	port, err := strconv.Atoi(offset)
	require.NoError(t, err)
	pd := startRole(t, "pd", filepath.Join(dir, "pd"), "--port-offset", offset)
	for i, labels := range []string{"disk=ssd,region=a", "disk=ssd,region=a", "disk=ssd,region=b", "disk=hdd,region=b"} {
		startRole(t, "store", filepath.Join(dir, strconv.Itoa(i)), "--pd", pd.pd, "--port-offset", strconv.Itoa(port+i),
			"--labels", labels)
	}
	gateway := func(name string, offset int) *process {
		return startRole(t, "gateway", filepath.Join(dir, name), "--pd", pd.pd, "--port-offset", strconv.Itoa(offset))
	}
	first := gateway("first", port)
	mustExec(t, first.open(t), "CREATE PLACEMENT POLICY fast CONSTRAINTS='[+disk=ssd]' LEADER_CONSTRAINTS='[+region=b]'",
		"CREATE TABLE test.placed (a INT PRIMARY KEY) PLACEMENT POLICY=fast", "INSERT INTO test.placed VALUES (1)")
	require.Equal(t, 0, first.stop(t))

	db := gateway("second", port+1).open(t)
	state := func() (state string) {
		var target, placement string
		require.NoError(t, db.QueryRow("SHOW PLACEMENT FOR TABLE test.placed").Scan(&target, &placement, &state))
		return state
	}
	require.Eventually(t, func() bool { return state() == "SCHEDULED" }, patience, 50*time.Millisecond)
	want := []string{storeAt(t, pd, port+20160), storeAt(t, pd, port+20161), storeAt(t, pd, port+20162)}
	regions := ctl(t, pd, "regions", "table:test.placed")
	require.Len(t, regions, 1)
	require.Equal(t, want[2], strconv.Itoa(int(regions[0]["leader_store"].(float64))))
	require.ElementsMatch(t, want, slices.Collect(strings.SplitSeq(regions[0]["stores"].(string), ",")))

	backup := filepath.Join(dir, "backup")
	_, stderr, code := scree(t, "backup", backup, "--pd", pd.pd)
	require.Zero(t, code, stderr)
	restored := start(t, filepath.Join(dir, "restored"), "--port-offset", freeOffset(t), "--restore", backup).open(t)
	var name, text string
	require.NoError(t, restored.QueryRow("SHOW CREATE PLACEMENT POLICY fast").Scan(&name, &text))
	require.Equal(t, "CREATE PLACEMENT POLICY `fast` CONSTRAINTS=\"[+disk=ssd]\" LEADER_CONSTRAINTS=\"[+region=b]\"", text)
	require.NoError(t, restored.QueryRow("SHOW CREATE TABLE test.placed").Scan(&name, &text))
	require.Contains(t, text, "PLACEMENT POLICY=`fast`")
}
