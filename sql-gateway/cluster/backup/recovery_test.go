package backup_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/recoveryepoch"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// loseRows has the effects of an unsafe recovery: the placement driver records it, and all rows vanish without a new version.
func (r *fixture) loseRows(store int) {
	r.Helper()
	_, err := r.etcd.Put(r.Context(), recoveryepoch.RecordKey, fmt.Sprintf(`{"stores":[%d],"done":true}`, store))
	require.NoError(r, err)
	require.NoError(r, r.client.DeleteRange(r.Context(), kvclient.KeyRange{Start: []byte("t"), End: catalog.TemporaryRows().Start}))
}

// A log that has commits which the cluster has lost does not continue. The earlier times stay restorable.
func TestLogRestartsAfterUnsafeRecovery(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		setup string
		flush func(*fixture)
	}{
		"command":  {"DO 0", (*fixture).flushLog},
		"schedule": {"CREATE BACKUP SCHEDULE s TO 'location' LOG EVERY 1 SECOND RETENTION 1 DAY", func(r *fixture) { r.awaitLog() }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newFixture(t)
			r.exec("CREATE TABLE t (id INT PRIMARY KEY)", test.setup)
			test.flush(r)
			for recoveries := 1; recoveries <= 2; recoveries++ {
				r.exec(fmt.Sprintf("INSERT INTO t VALUES (%d)", recoveries))
				test.flush(r)
				r.loseRows(100 + recoveries)
				r.exec(fmt.Sprintf("INSERT INTO t VALUES (%d)", -recoveries))
				test.flush(r)
				r.check()
				require.Len(t, r.inspect().Ranges(), 1+recoveries)
			}
			test.flush(r)
			require.Len(t, r.inspect().Full, 3)
		})
	}
}
