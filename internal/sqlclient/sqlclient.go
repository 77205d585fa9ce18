// Package sqlclient sets up the SQL sessions of Scree's own clients.
//
// A new session inherits the global variables and the effects of init_connect. Some of them lose or change data without an error:
// with autocommit off, the writes of a client that never commits are rolled back, and sql_select_limit truncates its results. A
// client therefore pins the variables that it relies on. Variables that make a statement fail, such as transaction_read_only, and
// those that express a policy for new rows, such as auto_increment_increment, stay as the administrator has set them.
package sqlclient

import (
	"database/sql"
	"maps"
	"strconv"

	"github.com/go-sql-driver/mysql"
)

// Settings maps session variables to SQL expressions.
type Settings map[string]string

// WarningsMax is the number of warnings that a session with the settings Statements keeps for a statement.
const WarningsMax = 1024

var (
	// Portable is for any server that speaks MySQL's protocol. Statements commit, results are complete, and text is UTF-8.
	Portable = Settings{
		"autocommit": "1", "completion_type": "'NO_CHAIN'", "sql_select_limit": "9223372036854775807",
		"character_set_client": "'utf8mb4'", "character_set_results": "'utf8mb4'",
		"collation_connection": "IF(@@character_set_connection = 'utf8mb4', @@collation_connection, 'utf8mb4_general_ci')",
	}
	// Statements is for a client that runs its user's statements. It also keeps their warnings.
	Statements = Portable.With(Settings{"max_error_count": strconv.Itoa(WarningsMax), "sql_notes": "1"})
	// Tool is for a client that generates its statements. It also lifts the limits for ad hoc queries, and drops the SQL modes that
	// change how values are read or stored.
	Tool = Statements.With(Settings{
		"max_execution_time": "0", "sql_safe_updates": "0", "sql_big_selects": "1", "group_concat_max_len": "1048576",
		"sql_mode": "SUBSTRING(REPLACE(REPLACE(REPLACE(CONCAT(',', @@sql_mode), " +
			"',NO_BACKSLASH_ESCAPES', ''), ',PAD_CHAR_TO_FULL_LENGTH', ''), ',TIME_TRUNCATE_FRACTIONAL', ''), 2)",
	})
)

// With returns a copy of s in which the given settings are added or replaced.
func (s Settings) With(more Settings) Settings {
	all := maps.Clone(s)
	maps.Copy(all, more)
	return all
}

// Pin returns a copy of config whose connections begin with the settings. The parameters of config take precedence.
func (s Settings) Pin(config *mysql.Config) *mysql.Config {
	config = config.Clone()
	config.Params = s.With(config.Params)
	return config
}

// Open returns a pool whose connections begin with the settings.
func (s Settings) Open(config *mysql.Config) (*sql.DB, error) {
	connector, err := mysql.NewConnector(s.Pin(config))
	if err != nil {
		return nil, err
	}
	return sql.OpenDB(connector), nil
}
