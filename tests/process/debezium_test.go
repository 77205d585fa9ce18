package process

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/mariadbtest"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// The account of the guide's configuration may run the statements of Debezium 3's MySQL connector, in its order.
func TestDebeziumAccount(t *testing.T) {
	parallel(t, light, 5)
	page := readPage(t, "guides/binary-log.md")
	block := regexp.MustCompile("(?s)## Debezium.*?```sql\n(.*?)```.*?```json\n(.*?)```").FindStringSubmatch(page)
	var connector struct{ Config map[string]string }
	require.NoError(t, json.Unmarshal([]byte(block[2]), &connector))
	p := start(t, t.TempDir(), "--port-offset", freeOffset(t), "--log-bin")
	mustExec(t, mariadbtest.Connect(t, p.mysql), shopFixture, block[1])

	user, password := connector.Config["database.user"], connector.Config["database.password"]
	db, err := sql.Open("mysql", fmt.Sprintf("%s:%s@tcp(%s)/", user, password, p.mysql))
	require.NoError(t, err)
	defer db.Close()
	conn, err := db.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	for _, step := range []struct{ statement, want string }{
		{"SELECT VERSION()", `8\.4`},
		{"SHOW GLOBAL VARIABLES LIKE 'binlog_format'", "ROW"},
		{"SHOW GLOBAL VARIABLES LIKE 'binlog_row_image'", "FULL"},
		{"SHOW GLOBAL VARIABLES LIKE 'GTID_MODE'", "ON"},
		{"SHOW VARIABLES WHERE Variable_name IN ('character_set_server','collation_server')", "utf8mb4"},
		{"SHOW SESSION STATUS LIKE 'Ssl_version'", ""},
		{"SHOW DATABASES", connector.Config["database.include.list"]},
		{"SHOW FULL TABLES IN `shop` where Table_Type = 'BASE TABLE'", "orders"},
		{"SET autocommit = 0", ""},
		{"SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ", ""},
		{"SET SESSION lock_wait_timeout=10", ""},
		{"SET SESSION innodb_lock_wait_timeout=10", ""},
		{"FLUSH TABLES WITH READ LOCK", ""},
		{"SET TRANSACTION ISOLATION LEVEL REPEATABLE READ", ""},
		{"START TRANSACTION WITH CONSISTENT SNAPSHOT", ""},
		{"SHOW BINARY LOG STATUS", `:1-\d`},
		{"SELECT schema_name, default_character_set_name, default_collation_name FROM information_schema.schemata", "shop"},
		{"SHOW CREATE TABLE `shop`.`orders`", "CREATE TABLE"},
		{"UNLOCK TABLES", ""},
		{"USE `shop`;", ""},
		{"SHOW TABLE STATUS LIKE 'orders';", "InnoDB"},
		{"SELECT `id`, `city` FROM `shop`.`orders`", "Oslo"},
		{"COMMIT", ""},
		// Without the global lock, it locks tables if it finds the privilege.
		{"SHOW GRANTS FOR CURRENT_USER", "LOCK TABLES.*REPLICATION SLAVE"},
		{"FLUSH TABLES `shop`.`orders` WITH READ LOCK", ""},
		{"UNLOCK TABLES", ""},
		// It looks for its position after a restart.
		{"SHOW BINARY LOGS", `\.000001`},
		{"SELECT GTID_SUBTRACT('', ''), @@global.gtid_purged", ""},
	} {
		got := ""
		for _, line := range sqltest.Query(t, conn, step.statement).Lines(" ", "") {
			got += line + " "
		}
		require.Regexp(t, step.want, got, step.statement)
	}
}
