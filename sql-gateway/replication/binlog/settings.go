package binlog

import (
	"encoding/binary"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// fixedVariables describes the format of the binary log. If the log is enabled, these variables can have no other values.
var fixedVariables = map[string]string{
	"binlog_checksum": "CRC32", "binlog_format": "ROW", "binlog_row_image": "FULL", "binlog_row_metadata": "FULL",
	"binlog_row_value_options":     "",
	"binlog_rows_query_log_events": "OFF", "binlog_transaction_compression": "OFF", "gtid_next": "AUTOMATIC",
}

// CheckSetting rejects a variable assignment that would change how log is written. log is nil if the binary log is disabled.
func CheckSetting(log changes.Log, name, val string) error {
	only, known := fixedVariables[name]
	if log != nil && known && !strings.EqualFold(val, only) {
		return sqlerr.NotSupported("%s = %s with a binary log", name, val)
	}
	return nil
}

// Variables returns the variables whose values are determined by the binary log.
func Variables(log changes.Log) map[string]string {
	uuid := log.UUID()
	return map[string]string{
		"log_bin": "ON", "log_bin_basename": BaseName, "binlog_row_metadata": "FULL",
		"gtid_mode": "ON", "enforce_gtid_consistency": "ON",
		"server_uuid": UUIDText(uuid), "server_id": serverIDOf(uuid),
	}
}

// serverIDOf derives a server_id from the log's UUID. It must be unlikely to collide, because replicas reject a source that has
// their own server_id.
func serverIDOf(uuid [16]byte) string {
	return strconv.FormatUint(uint64(binary.LittleEndian.Uint32(uuid[:])&math.MaxInt32|1), 10)
}

// Retention returns the retention settings of the log: binlog_expire_logs_seconds, max_binlog_size, and MariaDB's
// max_binlog_total_size.
func Retention(globals *sysvar.Globals) changes.Settings {
	return changes.Settings{
		FileBytes: uint64(globals.Int("max_binlog_size")),
		Expire:    time.Duration(globals.Int("binlog_expire_logs_seconds")) * time.Second,
		BytesMax:  uint64(globals.Int("max_binlog_total_size")),
	}
}
