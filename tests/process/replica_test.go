package process

import (
	"database/sql"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/mariadbtest"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// shopSchema has tables whose row changes depend on each other: unique key values that move between rows, and cascading foreign
// keys.
const shopSchema = `CREATE DATABASE shop; USE shop;
CREATE TABLE customer (id INT PRIMARY KEY, name VARCHAR(20) COLLATE utf8mb4_general_ci UNIQUE, about JSON);
CREATE TABLE purchase (id INT PRIMARY KEY AUTO_INCREMENT, customer INT, price DECIMAL(8,2),
	at TIMESTAMP(3) DEFAULT CURRENT_TIMESTAMP(3),
  FOREIGN KEY (customer) REFERENCES customer (id) ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE history (what ENUM('bought', 'left'), customer INT);
CREATE TRIGGER bought AFTER INSERT ON purchase FOR EACH ROW INSERT INTO history VALUES ('bought', NEW.customer)`

// TestMariaDBReplica replicates the binary log to MariaDB. The replica must converge although its source is killed and restarted.
func TestMariaDBReplica(t *testing.T) {
	parallel(t, light, 8)
	replica := mariadbtest.Connect(t, mariadbtest.Start(t, "--server-id=77"))
	dir, flags := t.TempDir(), []string{"--port-offset", freeOffset(t), "--log-bin"}
	p := start(t, dir, flags...)
	db := p.open(t)
	db.SetMaxOpenConns(1) // USE applies to one connection
	mustExec(t, db, strings.Split(shopSchema, ";")...)
	host, port, _ := strings.Cut(p.mysql, ":")
	mustExec(t, replica, fmt.Sprintf("CHANGE MASTER TO master_host = '%s', master_port = %s, master_user = 'root', "+
		"master_connect_retry = 1, "+
		"master_log_file = 'binlog.000001', master_log_pos = 4, master_use_gtid = no", host, port), "START SLAVE")
	rnd := rand.New(rand.NewPCG(1, 1))
	changeShop(t, db, rnd)
	p.kill(t)
	p = start(t, dir, flags...)
	db = p.open(t)
	db.SetMaxOpenConns(1)
	mustExec(t, db, "USE shop")
	changeShop(t, db, rnd)

	var file, position, rest string
	require.NoError(t, db.QueryRow("SHOW MASTER STATUS").Scan(&file, &position, &rest, &rest, &rest))
	waited := sqltest.Value[sql.NullInt64](t, replica, fmt.Sprintf("SELECT MASTER_POS_WAIT('%s', %s, 60)", file, position))
	require.True(t, waited.Valid && waited.Int64 >= 0, "the replica has stopped or is lagging")
	for _, query := range []string{
		"SELECT id, name, about->>'$.n' FROM customer ORDER BY id",
		"SELECT id, customer, price, UNIX_TIMESTAMP(at) FROM purchase ORDER BY id",
		"SELECT what, customer, COUNT(*) FROM history GROUP BY what, customer ORDER BY 1, 2",
	} {
		query = strings.Replace(query, "about->>'$.n'", "JSON_UNQUOTE(JSON_EXTRACT(about, '$.n'))", 1) // MariaDB has no ->>
		query = strings.Replace(query, " FROM ", " FROM shop.", 1)
		require.Equal(t, queryRows(t, db, query), queryRows(t, replica, query), query)
	}
}

// changeShop runs random transactions of five statements each.
func changeShop(t *testing.T, db *sql.DB, rnd *rand.Rand) {
	for range 40 {
		txn, err := db.Begin()
		require.NoError(t, err)
		for range 5 {
			id, other := rnd.IntN(20), rnd.IntN(20)
			_, err := txn.Exec([]string{
				fmt.Sprintf(`REPLACE INTO customer VALUES (%d, 'c%d', '{"n": [%d, 12345678901, "ü"]}')`, id, other, id),
				fmt.Sprintf("INSERT INTO purchase (customer, price) SELECT id, id + 0.5 FROM customer WHERE id < %d", id),
				fmt.Sprintf("UPDATE customer SET id = id + 100 WHERE id = %d", id),
				fmt.Sprintf("UPDATE purchase SET price = price * 2 WHERE customer = %d AND price < 1000", id),
				fmt.Sprintf("DELETE FROM customer WHERE id IN (%d, %d)", id+100, other),
			}[rnd.IntN(5)])
			if err != nil { // duplicate keys are expected
				require.ErrorContains(t, err, "Duplicate entry")
			}
		}
		require.NoError(t, txn.Commit())
	}
}

// queryRows returns the rows of a query, each formatted as a string.
func queryRows(t *testing.T, db *sql.DB, query string) (out []string) {
	for _, row := range sqltest.Query(t, db, query).Rows {
		out = append(out, fmt.Sprint(row))
	}
	return out
}
