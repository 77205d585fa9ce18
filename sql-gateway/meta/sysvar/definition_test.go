package sysvar

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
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

// Each variable that no code reads says in its list why it is tuning, or why other values are refused.
// TestVariablesHaveEffect (package session) checks that code reads the others.
func TestClasses(t *testing.T) {
	for name, d := range definitions {
		if d.Class == Obeyed || d.Scope == ReadOnly {
			continue
		}
		require.NotEmpty(t, d.reason, "%s has no class: see the first lines of mysql.cnf", name)
		other := map[string]string{"ON": "FORCED", "OFF": "ON"}[d.Default]
		_, _, err := d.Check(cmp.Or(other, "3"))
		if d.Class == Tuning {
			require.NoError(t, err, name)
			require.Empty(t, d.others, name)
			continue
		}
		require.True(t, IsRefusal(err), name)
		require.ErrorContains(t, err, "'"+name+" = ")
		require.ErrorContains(t, err, "want "+d.Default)
		if slices.Contains(d.others, orMore) {
			_, err := strconv.ParseUint(d.Default, 10, 64)
			require.NoError(t, err, name)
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
		{"tidb_general_log", "1", "error 1235"}, {"tidb_general_log", "0", "OFF"},
		{"lc_time_names", "de_DE", "error 1235"}, {"lc_time_names", "EN_us", "en_US"}, {"lc_time_names", "0", "en_US"},
		{"max_sort_length", "4", "error 1235"}, {"max_sort_length", "8388608", "8388608"}, {"max_sort_length", "more", "error 1235"},
		{"gtid_next", "anonymous", "ANONYMOUS"}, {"gtid_next", "3e11fa47-71ca-11e1-9e33-c80aa9429562:1", "error 1235"},
		{"sql_mode", "ansi,pad_char_to_full_length", "error 1235"}, {"sql_mode", "2147483648", "error 1235"},
		{"sql_mode", "TIME_TRUNCATE_FRACTIONAL", "error 1235"}, {"sql_mode", "NONE", "error 1231"},
		{"optimizer_switch", "mrr=off,default", defaultSwitches}, {"optimizer_switch", "mrr=off,MRR=default", defaultSwitches},
		{"optimizer_switch", "mrr", "error 1231"}, {"optimizer_switch", "invisible_indexes=on", "error 1231"},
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
