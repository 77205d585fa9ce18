package footprints

// typical has a statement for each way in which a plan could lock too much. They run on the tables of their seed.
var typical = map[uint64][]string{1: {
	// Index merge.
	"DELETE FROM job WHERE id = 200 OR parent = 200",
	"UPDATE part a SET v = 4 WHERE job IN (100, 110, 120) OR worker = 200",
	"SELECT v FROM owner a WHERE code = 50 OR id BETWEEN 100 AND 120 FOR SHARE",
	// The index with the fewest rows, also where the previous statement had the same form.
	"UPDATE job a SET v = 4 WHERE id > 2950 AND owner > 100",
	"UPDATE job a SET v = 4 WHERE id > 100 AND owner > 980",
	"SELECT v FROM job a WHERE id IN (100, 200, 300, 400) AND id > 350 FOR UPDATE",
	"SELECT v FROM job a FORCE INDEX (state) WHERE state < 30 AND due < 300 FOR UPDATE",
	"SELECT v FROM job a WHERE state BETWEEN 30 AND 40 AND due < 30 AND state >= 40 FOR UPDATE",
	"SELECT MAX(owner) - MIN(owner) + MAX(id) FROM job a FOR UPDATE",
	// Joins by ranges.
	"SELECT b.v FROM owner a JOIN job b ON b.id BETWEEN a.id AND a.id + 20 WHERE a.id IN (50, 900) FOR UPDATE",
	"UPDATE job b JOIN owner a ON a.id = b.owner OR a.id = b.id SET b.v = 4 WHERE a.id = 770",
	"UPDATE owner a SET v = 4 WHERE id = 770 AND NOT EXISTS (SELECT 1 FROM job s WHERE a.id = s.parent OR a.id + 5 = s.id)",
	"UPDATE owner a SET v = 4 WHERE id = 770 AND EXISTS (SELECT 1 FROM job s WHERE a.id < s.id)",
	"UPDATE owner a JOIN job b ON b.parent <=> a.code SET b.v = 4 WHERE a.id = 50",
	"SELECT b.v FROM owner a JOIN job b ON b.owner IN (a.id, a.code) WHERE a.id < 30 FOR UPDATE",
	"SELECT b.v FROM job a JOIN job b ON (b.state, b.due) IN ((a.state, a.due), (a.state, a.id)) WHERE a.id < 40 FOR UPDATE",
	"SELECT v FROM owner a WHERE id < 30 AND code + 0 NOT IN (SELECT parent FROM job s FOR UPDATE) FOR UPDATE",
	"UPDATE owner a SET v = 4 WHERE id < 30 AND (v = 9 OR code IN (SELECT parent FROM job s))",
	// LIMIT.
	"SELECT DISTINCT v FROM job a LIMIT 2 FOR UPDATE",
	"INSERT INTO sink SELECT id FROM owner a WHERE id IN (SELECT state FROM job s WHERE s.id < 200) LIMIT 10",
	"SELECT v FROM job a WHERE id IN (100, 200, 300, 400) LIMIT 1 FOR UPDATE",
	"DELETE FROM job a WHERE state = 10 AND v <> 0 LIMIT 2",
	"SELECT a.v FROM job a JOIN owner b ON b.id = a.owner WHERE a.state = 10 ORDER BY a.due LIMIT 1 FOR UPDATE",
	"SELECT a.v FROM job a JOIN owner b ON b.id = a.owner WHERE a.state = 10 ORDER BY a.v, a.id LIMIT 1 FOR UPDATE",
	"SELECT a.v FROM job a JOIN owner b ON b.id = a.owner WHERE a.state = 10 LIMIT 1 FOR UPDATE",
	"SELECT b.v FROM owner a LEFT JOIN job b ON b.owner = a.id ORDER BY a.id LIMIT 1 FOR UPDATE",
	"SELECT c.v FROM owner a JOIN job b ON b.owner = a.id JOIN part c ON c.job = b.id WHERE a.id > 50 ORDER BY a.id LIMIT 2 FOR SHARE",
	"DELETE FROM job a WHERE state = 10 AND NOT EXISTS (SELECT 1 FROM part s WHERE s.job = a.id) ORDER BY due LIMIT 1",
	"SELECT v FROM job a WHERE EXISTS (SELECT 1 FROM owner s WHERE id = a.owner AND v = 1 FOR SHARE) ORDER BY id LIMIT 1 FOR UPDATE",
	"SELECT SUM(v) FROM job a WHERE id > 100 GROUP BY id ORDER BY id LIMIT 3 FOR UPDATE",
	// Subqueries.
	"SELECT v FROM owner a WHERE id < 500 AND id IN (SELECT owner FROM job s WHERE owner = 495 FOR SHARE) FOR SHARE",
	"UPDATE owner a SET v = 4 WHERE id < 40 AND EXISTS (SELECT 1 FROM job s WHERE s.owner = a.id AND s.v < 4)",
	"UPDATE job a SET v = 4 + (SELECT SUM(v) FROM owner s WHERE s.id = a.owner) WHERE id = 100",
	"SELECT v FROM job a WHERE id = 100 AND owner IN (SELECT id FROM owner s WHERE s.v < 4 FOR SHARE) FOR UPDATE",
}, 2: {
	"INSERT INTO sink SELECT MAX(due) FROM job a WHERE state = 40 AND due >= 70",
}}
