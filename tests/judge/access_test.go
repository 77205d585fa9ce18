package judge

import (
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/tests/lib/deployment"
)

// TestAccess runs the tests of privileges on the cluster that -seed chooses; see tests/lib/deployment.
func TestAccess(t *testing.T) {
	run := func(t *testing.T, ours gateways) {
		t.Run("resolution", func(t *testing.T) { testResolution(t, ours) })
		t.Run("privileges", func(t *testing.T) { testPrivileges(t, ours) })
		t.Run("random grants", func(t *testing.T) { testRandomGrants(t, ours) })
	}
	if *oursDSN != "" {
		run(t, gateways{*oursDSN})
		return
	}
	const rolledBack = "generated changes are rolled back, and the others write a few rows"
	suite := deployment.Suite{First: *seed, Seeds: 1, Sufficient: 1, Exempt: map[optimization.ID]string{
		optimization.OnePhaseValidation: rolledBack, optimization.WritePrepared: rolledBack,
	}}
	suite.Run(t, func(t *testing.T, c *deployment.Cluster, _ uint64) {
		var ours gateways
		for _, s := range c.Servers {
			ours = append(ours, s.DSN())
		}
		run(t, ours)
	})
}

// gateways has the DSN of root at each server of a cluster. Root grants at the first, and accounts connect to each in turn.
type gateways []string

// login returns the configuration for the n-th connection of an account without a password.
func (g gateways) login(t *testing.T, n int, user, database string) *mysql.Config {
	cfg, err := mysql.ParseDSN(g[n%len(g)])
	require.NoError(t, err)
	cfg.User, cfg.Passwd, cfg.DBName = user, "", database
	return cfg
}
