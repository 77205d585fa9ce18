// The external tests of this package check the online migration of databases from real servers to a cluster.
//
// MariaDB is started if it is installed. A MySQL server is used if SCREE_TEST_MYSQL is set to its address, such as 127.0.0.1:3306;
// its root user must have no password.

package mysqlimport_test

import (
	"context"
	"database/sql"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/cmd/scree/internal/mysqlimport"
	"github.com/scree-db/scree/internal/sqlclient"
)

const definitions = `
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
CREATE TABLE visit (customer INT) ENGINE = MyISAM;
CREATE DEFINER = scree_owner EVENT often ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM history;
CREATE DEFINER = scree_owner EVENT waiting ON SCHEDULE EVERY 1 DAY DISABLE ON SLAVE DO DELETE FROM history;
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
			fmt.Sprintf("INSERT INTO scree_move.visit VALUES (%d)", id),
		}[rnd.IntN(5)]
		_, err := db.Exec(statement) // not cancelled: it would go on at the source
		if err != nil && !isConflict(err) {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}

// isConflict reports whether err is a deadlock, a lock wait timeout, or a reference to a row that was just deleted.
func isConflict(err error) bool {
	return sqlclient.IsCode(err, 1213, 1205, 1452)
}

// TestMove copies and replicates a database under concurrent writes, verifies that both sides are equal, and switches over.
func TestMove(t *testing.T) {
	forEachSource(t, func(t *testing.T, f *fixture) {
		f.createUser(t, "scree_owner", "")
		o := f.database(t, "scree_move", definitions)
		o.Users, o.Follow = true, true
		source := f.source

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
		copied := count(t, f.cluster, "history")
		require.Eventually(t, func() bool { return count(t, f.cluster, "history") > copied+50 }, time.Minute,
			10*time.Millisecond)
		compared, err := mysqlimport.Verify(t.Context(), o)
		require.NoError(t, err)
		require.Equal(t, &mysqlimport.Comparison{Tables: 4, NotCompared: compared.NotCompared[:1]}, compared)
		stop()
		writers.Wait()
		for range cap(failed) {
			require.NoError(t, <-failed)
		}
		run(t, source, "CREATE TABLE scree_move.altered (a INT); INSERT INTO scree_move.altered VALUES (1); "+
			"ALTER TABLE scree_move.altered MODIFY a CHAR(3)")
		cutover, err := mysqlimport.Switch(t.Context(), o)
		require.NoError(t, err)
		require.Empty(t, cutover.ChannelWarnings, "the switch waits until the altered table is verified")
		if f.mariaDB {
			require.Contains(t, cutover.Warning, "'root'@")
		} else {
			require.Empty(t, cutover.Warning)
		}
		defer func() {
			_, err := source.Exec("SET GLOBAL read_only = 0")
			require.NoError(t, err)
		}()
		require.Equal(t, count(t, source, "history"), count(t, f.cluster, "history"))
		late, err := mysqlimport.WritesSince(t.Context(), o.Source, cutover.End)
		require.NoError(t, err)
		require.Empty(t, late.Changes)
		if f.mariaDB { // read_only does not stop root
			run(t, source, "FLUSH BINARY LOGS; CREATE TABLE scree_move.late (a INT); INSERT INTO scree_move.late VALUES (1)")
			late, err = mysqlimport.WritesSince(t.Context(), o.Source, cutover.End)
			require.NoError(t, err)
			require.Len(t, late.Changes, 2)
			require.Contains(t, late.Changes[0], "CREATE TABLE scree_move.late")
			require.Equal(t, "rows of table scree_move.late", late.Changes[1])
		}
		_, err = f.cluster.Exec("CALL scree_move.buy(NULL, 1)") // the trigger runs here from now on
		require.NoError(t, err)
		require.Equal(t, count(t, source, "history")+1, count(t, f.cluster, "history"))
		require.Equal(t, "often ENABLED scree_owner@%; waiting REPLICA_SIDE_DISABLED scree_owner@%",
			query(t, f.cluster, "SELECT event_name, status, definer FROM information_schema.events ORDER BY 1"))
	})
}

func count(t *testing.T, db *sql.DB, table string) (n int) {
	require.NoError(t, db.QueryRow("SELECT COUNT(*) FROM scree_move."+table).Scan(&n))
	return n
}
