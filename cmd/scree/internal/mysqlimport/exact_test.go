package mysqlimport_test

import (
	"context"
	"database/sql"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/cmd/scree/internal/mysqlimport"
	"github.com/scree-db/scree/tests/lib/mariadbtest"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// TestEqualOrNamed checks that each object either arrives exactly, or is named with a reason. The cases share their servers.
func TestEqualOrNamed(t *testing.T) {
	forEachSource(t, func(t *testing.T, f *fixture) {
		for _, c := range []struct {
			name string
			run  func(*testing.T, *fixture)
		}{
			{"values", testValues}, {"large values", testLargeValues}, {"JSON", testJSON}, {"unmappable text", testUnmappableText},
			{"verification", testVerification}, {"unsupported tables", testUnsupportedTables}, {"programs", testPrograms},
			{"hidden objects", testHiddenObjects}, {"accounts", testAccounts}, {"busy source", testBusySource}, {"channel", testChannel},
		} {
			t.Run(c.name, func(t *testing.T) { c.run(t, f) })
		}
	})
}

func testValues(t *testing.T, f *fixture) {
	copyExactly(t, f.database(t, "scree_values", `
		SET sql_mode = 'ALLOW_INVALID_DATES', time_zone = '+09:00';
		CREATE TABLE bom (b BLOB); INSERT INTO bom VALUES (x'fffe4100'), (x'090a0d5c00'), (''), (NULL), ('\\N');
		CREATE TABLE `+"`it's`"+` (s TEXT); INSERT INTO `+"`it's`"+` VALUES (x'efbbbf41'), ('a\r'), (''), ('NULL');
		CREATE TABLE member (id INT PRIMARY KEY, e ENUM('', '2', '1'), s SET('b', 'a'));
		INSERT INTO member VALUES (1, 'nope', 3), (2, '', 0), (3, '1', 2), (4, NULL, NULL);
		CREATE TABLE zoned (id INT PRIMARY KEY, ts TIMESTAMP(3) NULL, day DATE AS (DATE(ts)) STORED, next INT AS (id + 1) VIRTUAL,
			half ENUM('am', 'pm') AS (IF(HOUR(ts) < 12, 'am', 'pm')) STORED, UNIQUE (day));
		INSERT INTO zoned (id, ts) VALUES (1, '2020-01-02 03:00:00.5'), (2, '2020-01-01 12:00:00'), (3, NULL);
		CREATE TABLE edge (f FLOAT, g FLOAT(7, 3), d DOUBLE, e DOUBLE(9, 2), n DECIMAL(6, 2) ZEROFILL, i INT(5) ZEROFILL,
			u BIGINT UNSIGNED, b BIT(64), c BIT(3), y YEAR, dt DATETIME(2), da DATE, ti TIME(4), bi BINARY(3), ch CHAR(4),
			l VARCHAR(4), w TEXT CHARSET utf16, m CHAR(3) CHARSET utf8mb3) CHARSET latin1;
		INSERT INTO edge VALUES
			(16777217, 1.001, 1e-310, 0.07, 1.5, 7, ~0, ~0, 5, 0, '0000-00-00', '2021-02-30', '-838:59:59',
				'a', 'é ', _latin1 x'81e9', '𝄞', 'ü'),
			(-3.4e38, -0.5, 1.7976931348623157e308, -1, 0, 0, 0, 0, 0, 2155, '9999-12-31 23:59:59.99', 0, '-0:0:0.5',
				'', '', ' ', '', '');`))
	for _, text := range []string{
		"SELECT HEX(b) FROM scree_values.bom ORDER BY 1", "SELECT HEX(s) FROM scree_values.`it's` ORDER BY 1",
		"SELECT e + 0, s + 0 FROM scree_values.member ORDER BY id",
		"SELECT UNIX_TIMESTAMP(ts), day, next, half FROM scree_values.zoned ORDER BY id",
		"SELECT id FROM scree_values.zoned WHERE day = '2020-01-02'",
		"SELECT f + 0e0, d, u, HEX(b), y + 0, dt, da, ti, HEX(bi), HEX(l), HEX(w), COLLATION(l) FROM scree_values.edge ORDER BY i",
	} {
		f.requireSame(t, text)
	}
}

// A function of the source returns NULL if its result, such as HEX of this value, is larger than max_allowed_packet.
func testLargeValues(t *testing.T, f *fixture) {
	before := query(t, f.source, "SELECT @@global.max_allowed_packet")
	run(t, f.source, "SET GLOBAL max_allowed_packet = 1048576, GLOBAL sql_select_limit = 1")
	defer run(t, f.source, "SET GLOBAL sql_select_limit = DEFAULT, GLOBAL max_allowed_packet = "+before)
	o := f.database(t, "scree_large", "CREATE TABLE t (v LONGBLOB); INSERT INTO t VALUES (REPEAT('ab', 400000)), ('c')")
	copyExactly(t, o)
	require.Equal(t, "800001", query(t, f.cluster, "SELECT SUM(LENGTH(v)) FROM scree_large.t"))
	run(t, f.cluster, "UPDATE scree_large.t SET v = NULL WHERE LENGTH(v) > 1")
	require.Equal(t, []string{"table scree_large.t differs: values differ in column v (longblob)"}, differences(t, o))
}

func testJSON(t *testing.T, f *fixture) {
	if f.mariaDB {
		t.Skip("JSON is text in MariaDB")
	}
	rnd := rand.New(rand.NewPCG(1, 2))
	var doubles []string
	for exponent := -40; exponent <= 40; exponent++ {
		for _, mantissa := range []float64{1, 1.5, -1 - 8*rnd.Float64(), 1 + 8*rnd.Float64()} {
			doubles = append(doubles, fmt.Sprintf("(%d, JSON_ARRAY(%.17e), '')", 100+len(doubles), mantissa*math.Pow10(exponent)))
		}
	}
	o := f.database(t, "scree_json", `CREATE TABLE t (id INT PRIMARY KEY, j JSON, b BLOB);
		INSERT INTO t VALUES (1, JSON_OBJECT('long', 0.12345678901234567891, 'price', 1.50, 'huge', 123456789012345678901234567890,
			'day', DATE '2020-01-02', 'a "b"', JSON_ARRAY('2020-01-02', TIME '-100:00:01.5', NULL, TRUE, 1e0, ~0, JSON_OBJECT()),
			'at', TIMESTAMP '2020-01-02 03:04:05', 'it''s', 'base64:type15:AP8='), x'ff27'),
			(2, CAST(1.10 AS JSON), ''), (3, CAST(DATE '2020-01-02' AS JSON), ''), (4, '{"": "2020-01-02", "1": "a:b:c"}', ''),
			(5, NULL, ''), (6, 'null', ''), (7, '[]', NULL), (8, JSON_ARRAY(2.50), NULL), `+strings.Join(doubles, ", "))
	copyExactly(t, o)
	for _, path := range []string{"long", "price", "huge", "day", "at", `"a \\"b\\""[0]`, `"a \\"b\\""[1]`, `"it''s"`} {
		f.requireSame(t, fmt.Sprintf("SELECT j->'$.%s', JSON_TYPE(j->'$.%[1]s'), HEX(b) FROM scree_json.t WHERE id = 1", path))
	}
	f.requireSame(t, "SELECT j, JSON_TYPE(j->'$[0]') FROM scree_json.t WHERE id IN (2, 3, 5, 6) OR id >= 100 ORDER BY id")
	for _, row := range []string{"2, '1.1'", `3, '"2020-01-02"'`} {
		change := fmt.Sprintf("DELETE FROM scree_json.t WHERE id = %c; INSERT INTO scree_json.t VALUES (%s, '')", row[0], row)
		run(t, f.cluster, change)
		require.Equal(t, []string{"table scree_json.t differs: values differ in column j (json)"}, differences(t, o))
		run(t, f.source, change)
		require.Empty(t, differences(t, o))
	}

	o = f.database(t, "scree_opaque", "CREATE TABLE t (j JSON); INSERT INTO t VALUES (JSON_ARRAY(x'00ff', 1.50))")
	r, err := mysqlimport.Copy(t.Context(), o)
	require.NoError(t, err)
	require.Equal(t, []string{"table scree_opaque.t: binary strings in the JSON column j have become base64 text"}, r.Problems)
	f.requireSame(t, "SELECT j FROM scree_opaque.t")
	require.Len(t, differences(t, o), 1)
}

// A copy that fails drops what it has created, and nothing else.
func testUnmappableText(t *testing.T, f *fixture) {
	o := f.database(t, "scree_text", `SET sql_mode = ''; CREATE TABLE good (a INT);
		CREATE TABLE t (id INT, s VARCHAR(4) CHARSET cp1250); INSERT INTO t VALUES (1, _cp1250 x'4181')`)
	_, err := mysqlimport.Copy(t.Context(), o)
	require.ErrorContains(t, err, "table scree_text.t")
	require.ErrorContains(t, err, "column s (varchar cp1250)")
	require.Empty(t, query(t, f.cluster, "SHOW DATABASES LIKE 'scree_text'"))

	run(t, f.source, "DROP TABLE scree_text.t; CREATE TABLE scree_text.t (s LONGTEXT) SELECT REPEAT('x', 2 << 20) AS s")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	create := sync.OnceValue(func() error {
		_, err := f.cluster.Exec("CREATE TABLE scree_text.mine (a INT)")
		return err
	})
	o.Progress = func(int64, int64) {
		if create() == nil {
			cancel()
		}
	}
	_, err = mysqlimport.Copy(ctx, o)
	require.NoError(t, create())
	require.Error(t, err)
	require.Equal(t, "mine", query(t, f.cluster, "SHOW TABLES FROM scree_text"))
}

func testVerification(t *testing.T, f *fixture) {
	const tables = `ALTER DATABASE scree_verify COLLATE utf8mb4_bin;
		CREATE TABLE pairs (a INT); CREATE TABLE crossed (a INT, b INT); CREATE TABLE split (a TEXT, b TEXT);
		CREATE TABLE empty_text (a TEXT); CREATE TABLE unmappable (s CHAR(1) COLLATE cp1250_bin); CREATE TABLE tiny (f FLOAT);`
	o := f.database(t, "scree_verify", tables+`SET sql_mode = '';
		INSERT INTO pairs VALUES (1), (1); INSERT INTO crossed VALUES (1, 1), (2, 2); INSERT INTO split VALUES ('a,+b', 'c');
		INSERT INTO empty_text VALUES (''); INSERT INTO unmappable VALUES (_cp1250 x'81'); INSERT INTO tiny VALUES (1.0000001);
		CREATE TABLE computed (a INT, b INT AS (a + 1)); INSERT INTO computed (a) VALUES (1);
		CREATE TABLE wider (a INT); CREATE TABLE lost (a INT); CREATE VIEW v AS SELECT 1 AS a;
		CREATE DEFINER = a@h TRIGGER x BEFORE INSERT ON pairs FOR EACH ROW SET @a = 1;
		CREATE DEFINER = a@h TRIGGER y BEFORE INSERT ON pairs FOR EACH ROW SET @a = 2`)
	run(t, f.cluster, "CREATE DATABASE scree_verify; USE scree_verify; "+tables+`
		INSERT INTO pairs VALUES (2), (2); INSERT INTO crossed VALUES (1, 2), (2, 1); INSERT INTO split VALUES ('a', 'b,+c');
		INSERT INTO empty_text VALUES (NULL); INSERT INTO unmappable VALUES ('?'); INSERT INTO tiny VALUES (1);
		CREATE TABLE computed (a INT, b INT AS (a + 2)); INSERT INTO computed (a) VALUES (1);
		CREATE TABLE wider (a INT, b INT); CREATE TABLE extra (a INT);
		SET sql_mode = ''; CREATE DEFINER = a@h TRIGGER y BEFORE INSERT ON pairs FOR EACH ROW SET @a = 2;
		CREATE DEFINER = a@h TRIGGER x BEFORE INSERT ON pairs FOR EACH ROW SET @a = 1; SET sql_mode = DEFAULT`)
	require.Equal(t, []string{
		"table scree_verify.computed differs: column b is int as (a + 1) virtual at the source, int as (a + 2) virtual in the cluster",
		"table scree_verify.computed differs: values differ in column b (int)",
		"table scree_verify.crossed differs: the same values belong to other rows",
		"table scree_verify.empty_text differs: values differ in column a (text utf8mb4)",
		"table scree_verify.extra is only in the cluster",
		"table scree_verify.lost is missing in the cluster",
		"table scree_verify.pairs differs: values differ in column a (int)",
		"table scree_verify.split differs: values differ in column a (text utf8mb4), b (text utf8mb4)",
		"table scree_verify.tiny differs: values differ in column f (float)",
		"table scree_verify.unmappable differs: values differ in column s (char cp1250)",
		"table scree_verify.wider differs: columns a at the source, columns a, b in the cluster",
		"trigger scree_verify.x differs: 1. BEFORE INSERT ON pairs at the source, 2. BEFORE INSERT ON pairs in the cluster",
		"trigger scree_verify.y differs: 2. BEFORE INSERT ON pairs at the source, 1. BEFORE INSERT ON pairs in the cluster",
		"view scree_verify.v is missing in the cluster",
	}, differences(t, o))
}

func testUnsupportedTables(t *testing.T, f *fixture) {
	unsupported := "CHAR(1) COLLATE utf8mb3_tolower_ci"
	if f.mariaDB {
		unsupported = "INET6"
	}
	o := f.database(t, "scree_refused", "CREATE TABLE good (a INT); CREATE TABLE places (p "+unsupported+")")
	run(t, f.cluster, "CREATE DATABASE scree_refused; CREATE PROCEDURE scree_refused.mine() SELECT 1")
	_, err := mysqlimport.Copy(t.Context(), o)
	require.ErrorContains(t, err, "table scree_refused.places")
	require.Equal(t, "1", query(t, f.cluster, "CALL scree_refused.mine()"))
	require.Empty(t, query(t, f.cluster, "SHOW TABLES FROM scree_refused"))
	if f.mariaDB {
		o = f.database(t, "scree_versioned", "CREATE TABLE prices (a INT) WITH SYSTEM VERSIONING; CREATE SEQUENCE numbers")
		_, err := mysqlimport.Copy(t.Context(), o)
		require.ErrorContains(t, err, "system-versioned table scree_versioned.prices: not supported")
		require.ErrorContains(t, err, "sequence scree_versioned.numbers: not supported")
		require.Equal(t, []string{
			"database scree_versioned is missing in the cluster", "sequence scree_versioned.numbers is missing in the cluster",
			"system-versioned table scree_versioned.prices is missing in the cluster",
		}, differences(t, o))
	}
}

func testPrograms(t *testing.T, f *fixture) {
	run(t, f.cluster, "CREATE DATABASE scree_programs CHARACTER SET latin1")
	copyExactly(t, f.database(t, "scree_programs", `CREATE TABLE t (v INT);
		CREATE TRIGGER a BEFORE INSERT ON t FOR EACH ROW SET NEW.v = NEW.v + 1;
		CREATE TRIGGER b BEFORE INSERT ON t FOR EACH ROW PRECEDES a SET NEW.v = NEW.v * 2;
		CREATE TRIGGER c BEFORE INSERT ON t FOR EACH ROW FOLLOWS b SET NEW.v = NEW.v * NEW.v;
		CREATE FUNCTION same() RETURNS INT DETERMINISTIC RETURN 'a' = 'A';
		CREATE VIEW z AS SELECT same() AS x; CREATE VIEW y AS SELECT x FROM z`))
	run(t, f.cluster, "INSERT INTO scree_programs.t VALUES (3)")
	require.Equal(t, "37", query(t, f.cluster, "SELECT v FROM scree_programs.t"))
	f.requireSame(t, "SELECT x FROM scree_programs.y")
	f.requireSame(t, "SELECT default_collation_name FROM information_schema.schemata WHERE schema_name = 'scree_programs'")
}

func testHiddenObjects(t *testing.T, f *fixture) {
	o := f.database(t, "scree_hidden", "CREATE TABLE a (v INT); CREATE TABLE b (v INT); CREATE PROCEDURE p() SELECT 1")
	f.createUser(t, "scree_reader", "")
	o.Source.Server.User = "scree_reader"
	run(t, f.source, "GRANT SELECT ON scree_hidden.a TO scree_reader; GRANT LOCK TABLES ON scree_hidden.* TO scree_reader")
	_, err := mysqlimport.Copy(t.Context(), o)
	require.ErrorContains(t, err, "database scree_hidden: the user needs SELECT on the whole database")

	run(t, f.source, "GRANT SELECT ON scree_hidden.* TO scree_reader")
	r, err := mysqlimport.Copy(t.Context(), o)
	require.NoError(t, err)
	require.Len(t, r.Problems, 3)
	for i, kind := range []string{"triggers", "events", "routines"} {
		require.Contains(t, r.Problems[i], kind+" of scree_hidden")
	}
	require.ElementsMatch(t, r.Problems, differences(t, o))

	run(t, f.source, "GRANT TRIGGER, EVENT, EXECUTE ON scree_hidden.* TO scree_reader")
	run(t, f.cluster, "DROP DATABASE scree_hidden")
	r, err = mysqlimport.Copy(t.Context(), o)
	require.NoError(t, err)
	require.Len(t, r.Problems, 1)
	require.Contains(t, r.Problems[0], "procedure scree_hidden.p: the source's user needs SHOW_ROUTINE")
}

func testAccounts(t *testing.T, f *fixture) {
	o := f.database(t, "scree_accounts", "CREATE TABLE t (a INT, b INT); INSERT INTO t VALUES (1, 2)")
	f.database(t, "scree_elsewhere", "CREATE TABLE t (a INT)")
	o.Users = true
	f.createUser(t, "scree_app", "IDENTIFIED BY 'secret' WITH MAX_USER_CONNECTIONS 9")
	f.createUser(t, "scree_admin", "IDENTIFIED BY 'secret'")
	f.createUser(t, "scree_taken", "IDENTIFIED BY 'secret'")
	run(t, f.cluster, "CREATE USER scree_taken")
	run(t, f.source, "CREATE ROLE scree_outer, scree_inner")
	defer run(t, f.source, "DROP ROLE scree_outer, scree_inner")
	setDefault := "SET DEFAULT ROLE scree_outer TO scree_app"
	if f.mariaDB {
		setDefault = "SET DEFAULT ROLE scree_outer FOR scree_app"
	}
	run(t, f.source, `GRANT SELECT (a) ON scree_accounts.t TO scree_inner; GRANT scree_inner TO scree_outer;
		GRANT scree_outer TO scree_app; GRANT SELECT ON scree_elsewhere.t TO scree_app; GRANT ALL ON *.* TO scree_admin;
		GRANT REPLICATION CLIENT ON *.* TO scree_app; GRANT SELECT ON scree_accounts.* TO scree_taken; `+setDefault)
	problems := []string{"account 'scree_taken'@'%': the cluster has an account of this name with another password or lock state"}
	if f.mariaDB {
		run(t, f.source, "CREATE ROLE scree_admin; GRANT scree_admin TO scree_app")
		defer run(t, f.source, "DROP ROLE scree_admin")
		problems = append(problems, "role 'scree_admin': in the cluster it would have the same name as the user 'scree_admin'@'%'",
			"GRANT 'scree_admin'@'%' TO 'scree_app'@'%': the role was not copied")
	} else {
		run(t, f.source, "SET GLOBAL partial_revokes = ON; CREATE USER scree_most; GRANT SELECT ON *.* TO scree_most; "+
			"REVOKE SELECT ON scree_accounts.* FROM scree_most")
		defer run(t, f.source, "DROP USER scree_most; SET GLOBAL partial_revokes = OFF")
		problems = append(problems,
			"global privileges of 'scree_most'@'%': partial revokes are not supported, and without them it would gain access")
	}
	r, err := mysqlimport.Copy(t.Context(), o)
	require.NoError(t, err)
	require.Equal(t, problems, r.Problems)
	require.Contains(t, strings.Join(r.Notes, "\n"), "database scree_elsewhere is not part of the copy")

	as := func(user, password, text string) error {
		db, err := sql.Open("mysql", login(f.clusterAddr, user, password).FormatDSN())
		require.NoError(t, err)
		defer db.Close()
		_, err = db.Exec(text)
		return err
	}
	require.NoError(t, as("scree_app", "secret", "SELECT a FROM scree_accounts.t"))
	require.NoError(t, as("scree_app", "secret", "SHOW REPLICA STATUS"))
	require.NoError(t, as("scree_admin", "secret", "SELECT b FROM scree_accounts.t"))
	require.ErrorContains(t, as("scree_app", "wrong", "SELECT 1"), "1045")
	require.ErrorContains(t, as("scree_app", "secret", "SELECT b FROM scree_accounts.t"), "denied")
	require.ErrorContains(t, as("scree_taken", "", "SELECT a FROM scree_accounts.t"), "denied")
	if !f.mariaDB {
		require.ErrorContains(t, as("scree_most", "", "SELECT a FROM scree_accounts.t"), "denied")
	}
}

// A copy waits neither for a running query nor for an open transaction. Both last until it has finished.
func testBusySource(t *testing.T, f *fixture) {
	o := f.database(t, "scree_busy", "CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)")
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	other, err := f.source.Conn(ctx)
	require.NoError(t, err)
	defer other.Close()
	_, err = other.ExecContext(ctx, "DO GET_LOCK('scree_busy', 0)")
	require.NoError(t, err)
	done := make(chan error, 1)
	go func() {
		_, err := f.source.Exec("SELECT GET_LOCK('scree_busy', 600) FROM scree_busy.t")
		done <- err
	}()
	require.Eventually(t, func() bool {
		return query(t, f.source, "SELECT id FROM information_schema.processlist WHERE state = 'User lock'") != ""
	}, time.Minute, 10*time.Millisecond)
	_, err = mysqlimport.Copy(ctx, o)
	require.NoError(t, err)

	_, err = other.ExecContext(ctx, "DO RELEASE_LOCK('scree_busy'); BEGIN; INSERT INTO scree_busy.t VALUES (2)")
	require.NoError(t, err)
	require.NoError(t, <-done)
	c, err := mysqlimport.Verify(ctx, o)
	require.NoError(t, err)
	require.Empty(t, c.Differences)
}

// The user lacks REPLICATION SLAVE, so the channel is at the right position but cannot follow.
func testChannel(t *testing.T, f *fixture) {
	o := f.database(t, "scree_channel", "CREATE TABLE t (id INT PRIMARY KEY)")
	f.createUser(t, "scree_follower", "")
	run(t, f.source, "GRANT SELECT, LOCK TABLES, TRIGGER, EVENT, REPLICATION CLIENT ON *.* TO scree_follower")
	o.Source.Server.User, o.Follow = "scree_follower", true
	r, err := mysqlimport.Copy(t.Context(), o)
	require.NoError(t, err)
	defer run(t, f.cluster, "STOP REPLICA; RESET REPLICA ALL")
	require.ErrorContains(t, mysqlimport.CatchUp(t.Context(), o, r.Channel, nil), "cannot read the source's log: Access denied")
	if !f.mariaDB { // MySQL has a certificate by default
		require.Equal(t, "Yes", statusField(t, f.cluster, "Source_SSL_Allowed"))
	}
}

func statusField(t *testing.T, db *sql.DB, name string) string {
	status := sqltest.Query(t, db, "SHOW REPLICA STATUS").First(t)
	i := slices.Index(status.Names, name)
	require.True(t, i >= 0 && status.Rows[0][i].Valid, name)
	return status.Rows[0][i].String
}

func TestCopyWithoutBinaryLog(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	f := newFixture(t, mariadbtest.Start(t), true)
	o := f.database(t, "scree_plain", "CREATE TABLE t (a INT); INSERT INTO t VALUES (1)")
	o.Follow = true
	_, err := mysqlimport.Copy(t.Context(), o)
	require.ErrorContains(t, err, "no binary log")
	o.Follow = false
	require.EqualValues(t, 1, copyExactly(t, o).Rows)
}
