package sysvar

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Each default is valid and in canonical form, and aliases agree with each other.
func TestDefinitions(t *testing.T) {
	require.Greater(t, len(definitions), 1000)
	for name, d := range definitions {
		if d.Scope != ReadOnly {
			out, clipped, err := d.Check(d.Default)
			require.NoError(t, err, name)
			require.False(t, clipped, name)
			require.Equal(t, d.Default, out, name)
		}
		if d.alias != "" {
			other := definitions[d.alias]
			require.NotNil(t, other, name)
			require.Equal(t, name, other.alias)
			require.Equal(t, d.Default, other.Default)
			require.Equal(t, d.Scope, other.Scope)
		}
	}
}

func TestCheck(t *testing.T) {
	for _, c := range []struct{ name, val, want string }{
		{"autocommit", "true", "ON"}, {"autocommit", "2", "error 1231"}, {"wait_timeout", "-1", "0 clipped"},
		{"wait_timeout", "many", "error 1232"}, {"transaction_isolation", "read-committed", "READ-COMMITTED"},
		{"transaction_isolation", "1", "READ-COMMITTED"},
		{"transaction_isolation", "SERIALIZABLE", "SERIALIZABLE"}, {"completion_type", "1", "CHAIN"},
		{"time_zone", "europe/berlin", "Europe/Berlin"},
		{"time_zone", "system", "SYSTEM"}, {"time_zone", "-5:30", "-05:30"}, {"time_zone", "+15:00", "error 1298"},
		{"timestamp", "1.5", "1.500000"},
		{"timestamp", "0", "0"}, {"long_query_time", "0", "0.000000"}, {"long_query_time", "-1", "0.000000 clipped"},
		{"long_query_time", "never", "error 1232"}, {"require_secure_transport", "1", "ON"},
		{"offline_mode", "ON", "error 1235"}, {"innodb_buffer_pool_size", "5", "5"}, {"default_week_format", "9", "7 clipped"},
		{"sql_mode", "4", "ANSI_QUOTES"},
		{"tidb_gc_life_time", "1s", "1m0s clipped"},
		{"tidb_auto_analyze_ratio", "0.30", "0.3"}, {"tidb_auto_analyze_ratio", "0", "error 1231"},
		{"tidb_auto_analyze_ratio", "2", "1 clipped"},
		{"tidb_auto_analyze_start_time", "01:00 +0100", "01:00 +0100"}, {"tidb_auto_analyze_start_time", "25:00", "error 1231"},
		{"tidb_general_log", "1", "ON"}, {"lc_time_names", "de_DE", "de_DE"},
	} {
		out, clipped, err := definitions[c.name].Check(c.val)
		if clipped {
			out += " clipped"
		}
		if err != nil {
			out = errorCode(t, err)
		}
		require.Equal(t, c.want, out, "%s = %s", c.name, c.val)
	}
}

func errorCode(t *testing.T, err error) string {
	var e *sqlerr.Error
	require.ErrorAs(t, err, &e)
	return fmt.Sprintf("error %d", e.Code)
}
