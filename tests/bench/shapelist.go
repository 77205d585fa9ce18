package main

import (
	"database/sql"
	"fmt"
	"strings"
	"sync"
)

// shapes are the shapes of -shapes. Their results must have a defined order.
var shapes = []shape{
	// History.
	{name: "queue_by_id", size: 20_000, prepare: usedQueue("ORDER BY id")},
	{name: "queue_by_index", size: 20_000, prepare: usedQueue("WHERE queue = 'default' AND due < 99999999 ORDER BY due")},
	{name: "queue_by_timestamp", size: 20_000, prepare: usedQueue("WHERE queue = 'default' AND at <= NOW() ORDER BY at")},
	{name: "queue_with_join", size: 20_000, prepare: joinedQueue},
	{name: "queue_consumers", size: 2, units: concurrentCommits, prepare: queueConsumers},
	{name: "pending_count", size: 20_000, prepare: then(finishedTasks, "SELECT COUNT(*) FROM tasks WHERE state = 'new'")},
	{name: "expired_logins", size: 20_000, prepare: expiredLogins},
	{name: "often_locked_row", size: 2000, prepare: then(oftenLocked, pointRead)},
	{name: "own_writes_last_row", size: 5000, prepare: then(ownWrites, "SELECT * FROM t ORDER BY id DESC LIMIT 1")},

	// Large schemas.
	{name: "ddl_many_tables", size: 500, elapsed: true,
		prepare: then(tenants, "CREATE TABLE one_more (id INT PRIMARY KEY)", "DROP TABLE one_more")},
	{name: "columns_like", size: 500, prepare: then(tenants, "SELECT column_name, data_type FROM information_schema.columns "+
		"WHERE table_schema LIKE 'shape0' AND table_name LIKE 't1' ORDER BY ordinal_position")},

	// Access paths.
	{name: "in_list", size: 5000, linear: true,
		prepare: longList("id IN (%s)", ", ", func(i int) string { return fmt.Sprint(3 * i) })},
	{name: "row_in_list", size: 500, linear: true, prepare: longList("(a, b) IN (%s)", ", ", listedPair)},
	{name: "long_row_in_list", size: 5000, linear: true, prepare: longList("(a, b) IN (%s)", ", ", listedPair)},
	{name: "long_or", size: 500, linear: true,
		prepare: longList("%s", " OR ", func(i int) string { return fmt.Sprintf("id BETWEEN %d AND %d", 4*i, 4*i+1) })},
	{name: "latest_per_group", size: 50_000, prepare: then(tenantEvents,
		"SELECT n, (SELECT name FROM events WHERE tenant = n ORDER BY at DESC LIMIT 1) FROM thousand WHERE n < 20 ORDER BY n")},
	{name: "latest_of_many", size: 50_000, prepare: then(tenantEvents,
		"SELECT n, (SELECT name FROM events WHERE score = n ORDER BY at DESC LIMIT 1) FROM thousand ORDER BY n")},
	{name: "max_per_group", size: 50_000,
		prepare: then(tenantEvents, "SELECT tenant, MAX(at) FROM events GROUP BY tenant ORDER BY tenant")},
	{name: "max_timestamp_per_group", size: 50_000, prepare: then(readings,
		"SELECT sensor, MIN(at), MAX(at) FROM t GROUP BY sensor ORDER BY sensor")},
	{name: "first_groups", size: 20_000,
		prepare: then(ownedJobs, "SELECT owner, COUNT(*), SUM(due) FROM jobs GROUP BY owner ORDER BY owner LIMIT 10")},
	{name: "first_groups_of_join", size: 20_000, prepare: then(ownedJobs,
		"SELECT o.id, SUM(due) FROM owners o JOIN jobs ON owner = o.id GROUP BY o.id ORDER BY o.id LIMIT 10")},
	{name: "mixed_order", size: 50_000, prepare: then(tenantEvents, "SELECT * FROM events ORDER BY score DESC, at LIMIT 20")},
	{name: "timestamp_range", size: 20_000, prepare: then(typedKeys, "SELECT * FROM t WHERE at < '2020-01-01 00:00:05' ORDER BY id")},
	{name: "enum_state", size: 20_000, prepare: then(typedKeys, "SELECT * FROM t WHERE state = 'new'")},
	{name: "prefix_index", size: 20_000, prepare: then(typedKeys, "SELECT * FROM t WHERE url = MD5(7)")},
	{name: "like_ignoring_case", size: 20_000, prepare: then(typedKeys, "SELECT * FROM t WHERE name LIKE '8F14E4%'")},
	{name: "unsigned_last_rows", size: 20_000, prepare: then(typedKeys, "SELECT * FROM t ORDER BY id DESC LIMIT 10")},
	{name: "double_parameter", size: 20_000, prepare: then(typedKeys, "SELECT * FROM t WHERE id = 7e0")},
	{name: "skip_scan", size: 50_000, prepare: then(tenantEvents, "SELECT * FROM events WHERE at = 1230")},
	{name: "skip_scan_few_prefixes", size: 2000, prepare: then(keyPairs, "SELECT * FROM t WHERE b = 77")},
	{name: "next_row", size: 2000, prepare: then(keyPairs,
		"SELECT n, (SELECT v FROM t WHERE id > n ORDER BY id LIMIT 1) FROM thousand WHERE n < 200 ORDER BY n")},
	{name: "row_not_in", size: 2000, linear: true,
		prepare: then(keyPairs, "SELECT COUNT(*) FROM t WHERE (b, v) NOT IN (SELECT b + a, v FROM t)")},
	{name: "rare_value_first_rows", size: 50_000, prepare: then(tenantEvents, strings.Replace(topOfState, "?", "'failed'", 1))},
	{name: "skewed_cached_plan_rare", size: 50_000, prepare: skewed("done", "failed")},
	{name: "skewed_cached_plan_common", size: 50_000, prepare: skewed("failed", "done")},
	{name: "offset_by_key", size: 50_000, linear: true, prepare: deepOffset("* FROM events ORDER BY id", 2)},
	{name: "offset_covering", size: 50_000, linear: true, prepare: deepOffset("id, at FROM events WHERE tenant = 3 ORDER BY at", 40)},
	{name: "offset_lookup", size: 50_000, linear: true, prepare: deepOffset("* FROM events ORDER BY tenant, at", 10)},
	{name: "spatial_square", size: 100_000, linear: true, prepare: pointsIn("500 500, 510 510")},
	{name: "spatial_narrow", size: 100_000, linear: true, prepare: pointsIn("50 500, 950 500.1")},

	// Large definitions and values.
	{name: "partition_point", size: 819, prepare: then(hashPartitions, "SELECT SUM(v) FROM t WHERE id BETWEEN 700 AND 703")},
	{name: "partition_add_drop", size: 819, linear: true, elapsed: true, prepare: then(rangePartitions,
		"ALTER TABLE t ADD PARTITION (PARTITION px VALUES LESS THAN (9999999))", "ALTER TABLE t DROP PARTITION px")},
	{name: "join_chain", size: 3, linear: true, prepare: joinChain("JOIN")},
	{name: "left_join_chain", size: 3, linear: true, prepare: joinChain("LEFT JOIN")},
	{name: "nested_views", size: 2, linear: true, prepare: nestedViews},
	{name: "wide_select", size: 100, linear: true, prepare: wideSelect},
	{name: "wide_one_column", size: 100,
		prepare: then(wideTable, "UPDATE t SET c1 = c1 + 1 WHERE id = 7", "SELECT c1 FROM t WHERE id = 7")},
	{name: "blob_count", size: 100_000, prepare: then(blobs, "SELECT COUNT(*) FROM t")},
	{name: "blob_other_column", size: 100_000, prepare: then(blobs, "UPDATE t SET v = v + 1 WHERE id = 1", pointRead)},
	{name: "json_table", size: 1000, linear: true, prepare: then(largeJSON("[%s]", `{"id": #, "n": "x#"}`),
		"SELECT SUM(e.i) FROM t, JSON_TABLE(j, '$[*]' COLUMNS (i INT PATH '$.id', n VARCHAR(20) PATH '$.n')) e WHERE id = 1")},
	{name: "json_table_beside", size: 300, linear: true, prepare: besideJSONTable("JOIN", "TRUE")},
	{name: "json_table_left", size: 300, linear: true, prepare: besideJSONTable("LEFT JOIN", "e.i > 0")},
	{name: "json_table_computed_path", size: 300, linear: true, prepare: then(largeJSON("[%s]", "#"),
		"SELECT SUM(JSON_EXTRACT(j, CONCAT('$[', e.i, ']'))) FROM t, JSON_TABLE(j, '$[*]' COLUMNS (i INT PATH '$')) e WHERE id = 1")},
	{name: "json_contains", size: 300, linear: true,
		prepare: then(largeJSON("[%s]", `{"id": #, "n": "x"}`), "SELECT JSON_CONTAINS(j, j) FROM t WHERE id = 1")},
	{name: "virtual_chain", size: 2, linear: true, prepare: virtualChain},
	{name: "json_path", size: 1000, linear: true,
		prepare: then(largeJSON("{%s}", `"k#": #`), "SELECT JSON_EXTRACT(j, '$.k5') FROM t WHERE id = 1")},
	{name: "fulltext_rare", size: 2000, prepare: then(documents, "SELECT id FROM t WHERE MATCH (b) AGAINST ('rare14x')")},
	{name: "fulltext_phrase", size: 2000, linear: true,
		prepare: then(documents, `SELECT id FROM t WHERE MATCH (b) AGAINST ('"word14 rare14x"' IN BOOLEAN MODE)`)},
	{name: "cascade_delete", size: 1000, linear: true, prepare: cascadeDelete},
	{name: "restricted_delete", size: 1000,
		prepare: then(children("RESTRICT"), "DELETE IGNORE FROM p WHERE id = 0", "SELECT * FROM p")},

	// Connections and statements.
	{name: "statement_among_idle", size: 1000, prepare: then(idleConnections, pointRead)},
	{name: "status_among_idle", size: 1000, prepare: then(idleConnections, "SHOW STATUS LIKE 'Ssl_cipher'")},
	{name: "login_among_idle", size: 1000, prepare: thenLogin(idleConnections)},
	{name: "prepared_statements", size: 1000, prepare: preparedStatements},
	{name: "distinct_texts", size: 1000, prepare: distinctTexts},
	{name: "hot_row", size: 8, units: concurrentCommits, prepare: hotRow(hotUpdate)},
	{name: "hot_row_second_lock", size: 8, units: concurrentCommits,
		prepare: hotRow("UPDATE t SET v = v + 1 WHERE id = # + 2", hotUpdate)},
	{name: "hot_row_by_index", size: 8, units: concurrentCommits, prepare: hotRow("UPDATE t SET v = v + 1 WHERE k = 1")},

	// Users and grants.
	{name: "login_among_users", size: 1000, prepare: thenLogin(manyUsers)},
	{name: "create_user_among_users", size: 1000, elapsed: true,
		prepare: then(manyUsers, "CREATE USER shape_new", "GRANT SELECT ON shape.* TO shape_new", "DROP USER shape_new")},
	{name: "find_among_users", size: 1000, prepare: then(manyUsers, "SELECT host FROM mysql.user WHERE user = 'shape_1'")},
	{name: "login_with_table_grants", size: 1000, prepare: thenLogin(manyGrants("CREATE ON shape.t#"))},
	{name: "login_with_database_grants", size: 1000, prepare: thenLogin(manyGrants("SELECT ON shape_#.*"))},
	{name: "grant_among_grants", size: 1000, elapsed: true, prepare: then(manyGrants("CREATE ON shape.t#"),
		"GRANT CREATE ON shape.one_more TO shape_app", "REVOKE CREATE ON shape.one_more FROM shape_app")},
}

// setup creates the state of a shape at size n.
type setup func(c *shapeClient, n int)

// preparation is the type of shape.prepare.
type preparation = func(c *shapeClient, n int) operation

// then returns a preparation whose operation runs fixed statements.
func then(first setup, statements ...string) preparation {
	return func(c *shapeClient, n int) operation {
		first(c, n)
		return c.op(statements...)
	}
}

// thenLogin returns a preparation whose operation logs in as the user of smallTable and reads a row.
func thenLogin(first setup) preparation {
	return func(c *shapeClient, n int) operation {
		first(c, n)
		return c.login("shape_app", pointRead)
	}
}

const pointRead = "SELECT v FROM t WHERE id = 1"

// smallTable creates the table t, and a user who may read it and has a connection limit.
func smallTable(c *shapeClient) {
	c.load("t", "(id INT PRIMARY KEY, k INT, v INT, KEY (k))", "i, i, 0", 1000)
	c.run("CREATE USER shape_app WITH MAX_USER_CONNECTIONS 100000", "GRANT SELECT ON shape.t TO shape_app")
}

// usedQueue takes one of 3,000 jobs that wait behind n deleted ones.
func usedQueue(choice string) preparation {
	return func(c *shapeClient, n int) operation {
		c.run("CREATE TABLE jobs (id BIGINT PRIMARY KEY, queue VARCHAR(20), due BIGINT, at TIMESTAMP NULL, payload VARCHAR(200), " +
			"KEY (queue, due), KEY (queue, at))")
		c.fill("jobs", "i, 'default', i, '2020-01-01' + INTERVAL i SECOND, REPEAT('p', 100)", n+3000)
		c.run(fmt.Sprint("DELETE FROM jobs WHERE id < ", n), "ANALYZE TABLE jobs")
		return func() []string {
			job := c.run("BEGIN", "SELECT id FROM jobs "+choice+" LIMIT 1 FOR UPDATE SKIP LOCKED")
			c.run("DELETE FROM jobs WHERE id = "+strings.Join(job, ""), "COMMIT")
			return job
		}
	}
}

// ownedJobs has n jobs, four for each owner.
func ownedJobs(c *shapeClient, n int) {
	c.load("owners", "(id INT PRIMARY KEY, active INT)", "i, i % 10 > 0", n/4)
	c.load("jobs", "(id BIGINT PRIMARY KEY, owner INT, due BIGINT, KEY (owner), KEY (due))", fmt.Sprintf("i, i %% %d, i", n/4), n)
}

// joinedQueue locks the first job whose owner is active.
func joinedQueue(c *shapeClient, n int) operation {
	ownedJobs(c, n)
	return c.op("BEGIN", "SELECT jobs.id FROM jobs STRAIGHT_JOIN owners o ON o.id = owner WHERE active ORDER BY due LIMIT 1 "+
		"FOR UPDATE SKIP LOCKED", "COMMIT")
}

// queueConsumers has n connections that take jobs at the same time.
func queueConsumers(c *shapeClient, n int) operation {
	c.load("jobs", "(id BIGINT PRIMARY KEY, payload VARCHAR(200))", "i, REPEAT('p', 100)", 30_000)
	return concurrently(c, n, "SELECT COUNT(*) FROM jobs", func(conn *sql.Conn, _ int) {
		job := c.runOn(conn, "SELECT id FROM jobs ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED")
		c.runOn(conn, "DELETE FROM jobs WHERE id = "+strings.Join(job, ""))
	})
}

func finishedTasks(c *shapeClient, n int) {
	c.run("CREATE TABLE tasks (id BIGINT PRIMARY KEY, state VARCHAR(10), payload VARCHAR(200), KEY (state))")
	c.fill("tasks", "i, 'new', REPEAT('p', 100)", n)
	c.run("UPDATE tasks SET state = 'done'")
}

// expiredLogins has 1,000 rows whose indexed time was renewed n times in all.
func expiredLogins(c *shapeClient, n int) operation {
	c.run("CREATE TABLE logins (id VARCHAR(40) PRIMARY KEY, seen BIGINT, data TEXT, KEY (seen))")
	c.fill("logins", "MD5(i), 0, REPEAT('x', 200)", 1000)
	c.repeat(n/1000+1, "UPDATE logins SET seen = seen + 1")
	return c.op(fmt.Sprint("SELECT COUNT(*) FROM logins WHERE seen <= ", n/1000))
}

func oftenLocked(c *shapeClient, n int) {
	smallTable(c)
	c.repeat(n, "BEGIN", pointRead+" FOR UPDATE", "COMMIT")
}

func ownWrites(c *shapeClient, n int) {
	c.run("CREATE TABLE t (id BIGINT PRIMARY KEY, a INT, s VARCHAR(40), KEY (a), UNIQUE KEY (s))", "BEGIN")
	c.fill("t", "i, i, MD5(i)", n)
}

// tenants creates n tables, 25 to a database.
func tenants(c *shapeClient, n int) {
	c.repeat((n+24)/25, "CREATE DATABASE shape#")
	for i := range n {
		c.run(fmt.Sprintf("CREATE TABLE shape%d.t%d (id BIGINT PRIMARY KEY, parent BIGINT, name VARCHAR(100), email VARCHAR(100), "+
			"state INT, amount DECIMAL(10, 2), note TEXT, created DATETIME, updated DATETIME, UNIQUE KEY (email), KEY (state, created))",
			i/25, i%25))
	}
}

// longList reads 20,000 rows with a condition that has a list of n items.
func longList(condition, separator string, item func(i int) string) preparation {
	return func(c *shapeClient, n int) operation {
		c.load("t", "(id BIGINT PRIMARY KEY, a INT, b INT, v INT, KEY (a, b))", "i, i % 1000, i DIV 1000, i", 20_000)
		return c.op("SELECT SUM(v) FROM t WHERE " + fmt.Sprintf(condition, listedBy(n, separator, item)))
	}
}

func listedPair(i int) string { return fmt.Sprintf("(%d, %d)", i%1000, i/1000*3) }

// keyPairs has an index whose first column has five values, and a few NULLs in v.
func keyPairs(c *shapeClient, n int) {
	c.load("t", "(id INT PRIMARY KEY, a INT, b INT, v INT, KEY (a, b))", "i, i % 5, i, IF(i % 100 = 1, NULL, i)", n)
}

// besideJSONTable uses a document in each row that is extracted from it.
func besideJSONTable(join, on string) preparation {
	return then(largeJSON("[%s]", "#"), "SELECT SUM(e.i + JSON_LENGTH(j)), MAX(JSON_VALUE(j, '$[1]')) FROM t "+join+
		" JSON_TABLE(j, '$[*]' COLUMNS (i INT PATH '$')) e ON "+on+" WHERE id = 1")
}

// virtualChain has n virtual columns, each of which uses the one before twice.
func virtualChain(c *shapeClient, n int) operation {
	columns := listedBy(n, ", ", func(i int) string { return fmt.Sprintf("c%d BIGINT AS (c%d + c%[2]d)", i+1, i) })
	c.run("CREATE TABLE t (id INT PRIMARY KEY, c0 BIGINT, "+columns+")", "INSERT INTO t (id, c0) VALUES (1, 1)")
	return c.op(numbered("SELECT c# FROM t WHERE id = 1", n))
}

func tenantEvents(c *shapeClient, n int) {
	c.load("events", "(id BIGINT PRIMARY KEY, tenant INT NOT NULL, at BIGINT NOT NULL, score INT NOT NULL, state VARCHAR(10), "+
		"name VARCHAR(40), KEY (tenant, at), KEY (score DESC, at), KEY (state))",
		"i, i % 20, i * 10, i * 31 % 1000, IF(i % 10000 = 77, 'failed', 'done'), MD5(i)", n)
	c.run("ANALYZE TABLE thousand")
}

// typedKeys has keys that do not store the values that queries compare, or not in their order.
func typedKeys(c *shapeClient, n int) {
	c.run("SET time_zone = '+01:00'")
	c.load("t", "(id BIGINT UNSIGNED PRIMARY KEY, at TIMESTAMP NULL, state ENUM('new', 'done'), url TEXT, "+
		"name VARCHAR(40) COLLATE utf8mb4_unicode_ci, KEY (at), KEY (state), KEY (url(16)), KEY (name))",
		"i, '2020-01-01' + INTERVAL i SECOND, IF(i = 7, 'new', 'done'), MD5(i), MD5(i)", n)
}

// pointsIn searches uniform points in a square of side 1,000 for those in the rectangle that has the given diagonal.
func pointsIn(diagonal string) preparation {
	return then(func(c *shapeClient, n int) {
		c.load("t", "(id INT PRIMARY KEY, p POINT NOT NULL, SPATIAL KEY (p))",
			"i, POINT(CONV(LEFT(MD5(i), 6), 16, 10) / 16777.216, CONV(RIGHT(MD5(i), 6), 16, 10) / 16777.216)", n)
	}, "SELECT id FROM t WHERE MBRContains(ST_GeomFromText('LINESTRING("+diagonal+")'), p) ORDER BY id")
}

// readings has the times of 20 sensors, in a session outside UTC.
func readings(c *shapeClient, n int) {
	c.run("SET time_zone = '+01:00'")
	c.load("t", "(id BIGINT PRIMARY KEY, sensor INT NOT NULL, at TIMESTAMP NOT NULL, KEY (sensor, at))",
		"i, i % 20, '2020-01-01' + INTERVAL i SECOND", n)
}

// topOfState returns only values that are the same for all ties.
const topOfState = "SELECT score, LENGTH(name) FROM events WHERE state = ? ORDER BY score DESC LIMIT 10"

// skewed runs a prepared statement with one parameter after its plan was cached for another.
func skewed(cached, measured string) preparation {
	return func(c *shapeClient, n int) operation {
		tenantEvents(c, n)
		c.run("PREPARE s FROM '"+topOfState+"'", "SET @cached = '"+cached+"', @measured = '"+measured+"'")
		c.repeat(3, "EXECUTE s USING @cached")
		return c.op("EXECUTE s USING @measured")
	}
}

// deepOffset skips n / divisor rows.
func deepOffset(query string, divisor int) preparation {
	return func(c *shapeClient, n int) operation {
		tenantEvents(c, n)
		return c.op(fmt.Sprintf("SELECT %s LIMIT 20 OFFSET %d", query, n/divisor))
	}
}

func idleConnections(c *shapeClient, n int) {
	smallTable(c)
	for range n {
		c.runOn(c.open("shape_app"), pointRead)
	}
}

// cycle returns an operation that runs n numbered statements in turn. Each has run once before.
func cycle(c *shapeClient, n int, statement string) operation {
	c.repeat(n, statement)
	i := 0
	return func() []string {
		i++
		return c.run(numbered(statement, i%n))
	}
}

func preparedStatements(c *shapeClient, n int) operation {
	smallTable(c)
	c.repeat(n, "PREPARE s# FROM 'SELECT id AS c# FROM t WHERE k = ?'")
	c.run("SET @k = 1")
	return cycle(c, n, "EXECUTE s# USING @k")
}

func distinctTexts(c *shapeClient, n int) operation {
	smallTable(c)
	return cycle(c, n, "SELECT id AS c# FROM t WHERE k = 1")
}

const (
	concurrentCommits = 400
	hotUpdate         = "UPDATE t SET v = v + 1 WHERE id = 1"
)

// concurrently returns an operation that commits concurrentCommits transactions over n connections, and then runs a query.
func concurrently(c *shapeClient, n int, query string, transaction func(conn *sql.Conn, number int)) operation {
	conns := make([]*sql.Conn, n)
	for i := range conns {
		conns[i] = c.open("root")
	}
	return func() []string {
		var group sync.WaitGroup
		for i, conn := range conns {
			group.Go(func() {
				for done := i; done < concurrentCommits; done += n {
					c.runOn(conn, "BEGIN")
					transaction(conn, i)
					c.runOn(conn, "COMMIT")
				}
			})
		}
		group.Wait()
		return c.run(query)
	}
}

// hotRow runs a transaction over n connections. # in its statements is the number of the connection.
func hotRow(statements ...string) preparation {
	return func(c *shapeClient, n int) operation {
		smallTable(c)
		return concurrently(c, n, pointRead, func(conn *sql.Conn, number int) {
			for _, text := range statements {
				c.runOn(conn, numbered(text, number))
			}
		})
	}
}

func manyUsers(c *shapeClient, n int) {
	smallTable(c)
	users := listed(n, ", ", "shape_#")
	c.run("CREATE USER "+users, "GRANT SELECT ON shape.t TO "+users)
}

// manyGrants gives the user of smallTable n numbered grants.
func manyGrants(grant string) setup {
	return func(c *shapeClient, n int) {
		smallTable(c)
		c.repeat(n, "GRANT "+grant+" TO shape_app")
	}
}
