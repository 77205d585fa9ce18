package process

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/deployment"
)

// TestSharedIndexIsSplit writes the rows of several tenants at all nodes. Their index must not stay in one region.
func TestSharedIndexIsSplit(t *testing.T) {
	parallel(t, light, 40)
	c := deployment.Start(t, deployment.Recommended)
	db := c.Server(0).DB
	mustExec(t, db, "CREATE TABLE test.w (id BIGINT PRIMARY KEY, tenant VARCHAR(20), KEY of_tenant (tenant))",
		fmt.Sprintf("SPLIT TABLE test.w BETWEEN (0) AND (%d) REGIONS %d", writers*writerSpan, writers))
	load := startWriteLoad(t, func(writer, id int) error {
		return execOnce(c.Server(uint64(id)).DB, "INSERT INTO test.w VALUES (?, ?)", id, fmt.Sprint("Société ", writer))
	})
	regions := 0
	for poll, deadline := time.Tick(200*time.Millisecond), time.Now().Add(5*time.Minute); regions < writers/2; <-poll {
		require.True(t, time.Now().Before(deadline), "the index has %d regions", regions)
		require.NoError(t, db.QueryRow("SELECT COUNT(*) FROM information_schema.tikv_region_status WHERE index_name = 'of_tenant'").
			Scan(&regions))
	}
	load.awaitAll(t)
	require.Empty(t, load.takeFailures())
	mustExec(t, db, "ADMIN CHECK TABLE test.w")
}
