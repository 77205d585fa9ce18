package backup_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/cluster/backup"
)

// Locations that releases have written are verified, and restored to their newest state and to an earlier one.
// testdata/record-format.sh has recorded format 1 with 0.6.0, and format 2 with 0.7.0.
func TestRestoreFormats(t *testing.T) {
	t.Parallel()
	for format := 1; format <= 2; format++ {
		t.Run(fmt.Sprint(format), func(t *testing.T) { restoreFormat(t, format) })
	}
}

func restoreFormat(t *testing.T, format int) {
	dir := fmt.Sprint("testdata/format-", format)
	r := newFixture(t)
	require.NoError(t, os.CopyFS(r.location.String(), os.DirFS(dir)))
	c := r.inspect()
	require.NoError(t, c.Verify(t.Context(), nil))
	require.Empty(t, c.Warnings())
	require.Len(t, c.Ranges(), 1)
	require.Len(t, c.Full, 2)
	require.Equal(t, format, c.Full[1].Format)
	earlier, err := os.ReadFile(dir + ".time")
	require.NoError(t, err)
	r.row("RESTORE TABLE t FROM 'location'")
	require.Equal(t, "2,3,4", r.row("SELECT GROUP_CONCAT(id ORDER BY id) FROM t"))
	r.row("RESTORE TABLE t AS earlier FROM 'location' RESTORED_TS = '" + strings.TrimSpace(string(earlier)) + "'")
	require.Equal(t, "1,2", r.row("SELECT GROUP_CONCAT(id ORDER BY id) FROM earlier"))
}

// Links of format 1 have no ledger entries. A schedule stops at one that is later than what it has announced.
func TestScheduleStopsAtForeignFormat1(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE BACKUP SCHEDULE s TO 'location' LOG EVERY 1 HOUR RETENTION 1 DAY")
	progress := r.awaitSchedule(func(s *backup.Schedule) bool { return s.LogEnd.To != 0 && s.LastFull != 0 }).Progress
	progress.Announced = progress.LogEnd.To
	require.NoError(t, backup.SetProgress(t.Context(), r.server.Gateway().Backups, "s", progress))
	from, to := progress.LogEnd.To, r.now()
	marker := fmt.Appendf(nil, `{"from":%d,"to":%d}`, from, to)
	require.NoError(t, os.WriteFile(filepath.Join(r.location.String(), "log", "end.json"), marker, 0o600))
	r.exec("ALTER BACKUP SCHEDULE s LOG EVERY 1 SECOND")
	r.awaitSchedule(func(s *backup.Schedule) bool { return strings.Contains(s.LogError, "backups stopped") })
}
