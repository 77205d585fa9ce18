package backup_test

import (
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
)

// A schedule goes on without help when its claim has expired and its oldest manifest is damaged. In a full bucket, it deletes what
// has expired although it cannot restart its log before.
func TestScheduleOutlastsBadLocation(t *testing.T) {
	t.Parallel()
	r, server := newFixture(t), objectstoretest.Start(t)
	var err error
	r.location, err = objectstore.Open(server.URL("bucket/shop"))
	require.NoError(t, err)
	r.exec("CREATE TABLE t (id INT PRIMARY KEY)",
		"CREATE BACKUP SCHEDULE s TO '"+server.URL("bucket/shop")+"' FULL EVERY 1 SECOND RETENTION 1 DAY")
	r.awaitSchedule(func(s *backup.Schedule) bool { return s.LastFull > s.Earliest && s.LogEnd.To != 0 })
	r.exec("ALTER BACKUP SCHEDULE s FULL EVERY 1 DAY")
	r.flushSchedule()

	oldest := "bucket/shop/" + r.inspect().Full[0].Dir + "backup.json"
	server.Change(oldest, func(text []byte) []byte { return text[:100] })
	server.Remove("bucket/shop/schedule.json")
	r.exec("INSERT INTO t VALUES (1)")
	r.flushSchedule()
	require.Contains(t, server.Objects(), "bucket/shop/schedule.json")
	r.check()

	var hasRoom atomic.Bool
	server.Intercept(func(w http.ResponseWriter, req *http.Request) bool {
		if req.Method == http.MethodDelete && strings.HasSuffix(req.URL.Path, oldest) {
			hasRoom.Store(true)
		}
		refuse := req.Method == http.MethodPut && !hasRoom.Load()
		if refuse {
			objectstoretest.WriteError(w, http.StatusForbidden, "QuotaExceeded")
		}
		return refuse
	})
	removals["range deletion of a client"](r) // the log needs a new full backup
	r.exec("INSERT INTO t VALUES (2)", "ALTER BACKUP SCHEDULE s LOG EVERY 1 SECOND RETENTION 1 SECOND")
	r.awaitLog()
	require.False(t, slices.Contains(server.Objects(), oldest))
	r.check()
}
