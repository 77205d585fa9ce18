package process

import (
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
	"github.com/scree-db/scree/tests/lib/launch"
)

// This file has the steps of TestReleases that concern a backup schedule, which the gateways of both releases run in turn.

func (u *upgrade) scheduleBackups() {
	s3 := objectstoretest.Start(u.t)
	u.backups, u.config = s3.URL("bucket/shop"), s3.Config(u.t)
	mustExec(u.t, u.gateways[0].open(u.t), "CREATE BACKUP SCHEDULE s TO '"+u.backups+"' LOG EVERY 2 SECOND RETENTION 1 DAY")
}

// verifyBackups checks with the command of a release that the first full backup and its log lead to the present.
func (u *upgrade) verifyBackups(release string) {
	awaitRestorable(u.t, u.gateways[0].open(u.t))
	out, err := launch.Command(release, "backup", "verify", u.backups).CombinedOutput()
	require.NoError(u.t, err, "%s", out)
	require.Equal(u.t, 1, strings.Count(string(out), "full backup of"), "%s", out)
}
