// Package move tests the online migration of databases from real servers to a cluster.
//
// MariaDB is started if it is installed. A MySQL server is used if SCREE_TEST_MYSQL is set to its address, such as 127.0.0.1:3306;
// its root user must have no password.
package move

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/cli/mysqlimport"
	"github.com/scree-db/scree/tests/mariadbtest"
	"github.com/scree-db/scree/tests/testcluster"
)

// startMariaDB starts a server that can be a replication source.
func startMariaDB(t *testing.T) string {
	return mariadbtest.Start(t, "--log-bin=bin", "--binlog-format=ROW", "--server-id=7")
}

const definitions = `
DROP DATABASE IF EXISTS scree_move; CREATE DATABASE scree_move; USE scree_move;
CREATE TABLE customer (id INT PRIMARY KEY AUTO_INCREMENT, name VARCHAR(40) UNIQUE, born DATE, photo BLOB, weight FLOAT,
	since YEAR DEFAULT 0, flags BIT(12) DEFAULT b'101');
INSERT INTO customer (id, name) VALUES (1000, 'first');
CREATE TABLE purchase (id INT PRIMARY KEY AUTO_INCREMENT, customer INT, price DECIMAL(8, 2), note TEXT,
	at TIMESTAMP(3) DEFAULT CURRENT_TIMESTAMP(3),
  FOREIGN KEY (customer) REFERENCES customer (id) ON DELETE CASCADE);
CREATE TABLE history (what VARCHAR(20), purchase INT);
CREATE TRIGGER bought AFTER INSERT ON purchase FOR EACH ROW INSERT INTO history VALUES ('bought', NEW.id);
CREATE VIEW totals AS SELECT customer, SUM(price) total FROM purchase GROUP BY customer;
CREATE PROCEDURE buy(c INT, p DECIMAL(8, 2)) INSERT INTO purchase (customer, price) VALUES (c, p);
CREATE EVENT often ON SCHEDULE EVERY 1 DAY DO DELETE FROM history;
`

// write changes rows of the source until ctx ends, and returns the first error.
func write(ctx context.Context, db *sql.DB, seed uint64) error {
	rnd := rand.New(rand.NewPCG(seed, 0))
	for n := 0; ctx.Err() == nil; n++ {
		id := rnd.IntN(200)
		statement := []string{
			fmt.Sprintf("INSERT IGNORE INTO scree_move.customer (id, name, born, photo, weight) "+
				"VALUES (%d, 'c%d ü', '2000-01-02', x'00ff%02x', %d.1)", id+1, id, id, id),
			fmt.Sprintf("CALL scree_move.buy((SELECT id FROM scree_move.customer WHERE id >= %d LIMIT 1), %d.25)", id, n),
			fmt.Sprintf("UPDATE scree_move.purchase SET price = price + 1, note = 'a\\tb\\n%d' WHERE customer = %d", n, id),
			fmt.Sprintf("DELETE FROM scree_move.customer WHERE id = %d", id),
		}[rnd.IntN(4)]
		_, err := db.ExecContext(ctx, statement)
		if err != nil && ctx.Err() == nil && !isConflict(err) {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}

// isConflict reports whether err is a deadlock or a lock wait timeout.
func isConflict(err error) bool {
	var e *mysql.MySQLError
	return errors.As(err, &e) && (e.Number == 1213 || e.Number == 1205)
}

// TestMove copies and replicates a database under concurrent writes, verifies that both sides are equal, and switches over.
func TestMove(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for name, start := range map[string]func(*testing.T) string{"MariaDB": startMariaDB, "MySQL": func(t *testing.T) string {
		addr := os.Getenv("SCREE_TEST_MYSQL")
		if addr == "" {
			t.Skip("SCREE_TEST_MYSQL is not set")
		}
		return addr
	}} {
		t.Run(name, func(t *testing.T) {
			addr := start(t)
			source := mariadbtest.Connect(t, addr)
			_, err := source.Exec(definitions)
			require.NoError(t, err)
			cluster := testcluster.Start(t, testcluster.Options{})
			o := mysqlimport.Options{Connections: 2, Users: true, Follow: true}
			o.Source, err = mysqlimport.ParseURL("mysql://root@" + addr + "/scree_move")
			require.NoError(t, err)
			o.Server = mysql.NewConfig()
			o.Server.Net, o.Server.Addr, o.Server.User = "tcp", cluster.Gateway.Addr().String(), "root"

			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			var writers sync.WaitGroup
			failed := make(chan error, 2)
			for i := range cap(failed) {
				writers.Go(func() { failed <- write(ctx, source, uint64(i)) })
			}
			require.Eventually(t, func() bool { return count(t, source, "history") > 50 }, time.Minute, 10*time.Millisecond)
			r, err := mysqlimport.Copy(t.Context(), o)
			require.NoError(t, err)
			require.Empty(t, r.Problems)
			copied := count(t, cluster.DB, "history")
			require.Eventually(t, func() bool { return count(t, cluster.DB, "history") > copied+50 }, time.Minute,
				10*time.Millisecond)
			list, err := mysqlimport.Verify(t.Context(), o)
			require.NoError(t, err)
			require.Len(t, list, 3)
			for _, c := range list {
				require.Equal(t, c.Source, c.Here, c.Table)
			}
			stop()
			writers.Wait()
			for range cap(failed) {
				require.NoError(t, <-failed)
			}
			_, err = mysqlimport.Switch(t.Context(), o)
			require.NoError(t, err)
			defer func() {
				_, err := source.Exec("SET GLOBAL read_only = 0")
				require.NoError(t, err)
			}()
			require.Equal(t, count(t, source, "history"), count(t, cluster.DB, "history"))
			_, err = cluster.DB.Exec("CALL scree_move.buy(NULL, 1)") // the trigger runs here from now on
			require.NoError(t, err)
			require.Equal(t, count(t, source, "history")+1, count(t, cluster.DB, "history"))
			var status string
			require.NoError(t, cluster.DB.QueryRow("SELECT status FROM information_schema.events "+
				"WHERE event_name = 'often'").Scan(&status))
			require.True(t, strings.EqualFold("ENABLED", status), status)
		})
	}
}

func count(t *testing.T, db *sql.DB, table string) (n int) {
	require.NoError(t, db.QueryRow("SELECT COUNT(*) FROM scree_move."+table).Scan(&n))
	return n
}
