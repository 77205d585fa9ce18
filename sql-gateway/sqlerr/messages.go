package sqlerr

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// The messages of parser/mysql have the names of some variables and options in camel case. All packages format errors from that
// table, so it is corrected in place.
func init() {
	for code, name := range map[uint16]string{
		mysql.ErrTooManyUserConnections:                   "max_user_connections",
		mysql.ErrSpRecursionLimit:                         "max_sp_recursion_depth",
		mysql.ErrMaxPreparedStmtCountReached:              "max_prepared_stmt_count",
		mysql.ErrInsideTransactionPreventsSwitchSQLLogBin: "sql_log_bin",
		mysql.ErrStoredFunctionPreventsSwitchSQLLogBin:    "sql_log_bin",
	} {
		words := strings.Split(name, "_")
		for i := 1; i < len(words); i++ {
			words[i] = strings.ToUpper(words[i][:1]) + words[i][1:]
		}
		message := mysql.MySQLErrName[code]
		message.Raw = strings.ReplaceAll(message.Raw, strings.Join(words, ""), name)
	}
}
