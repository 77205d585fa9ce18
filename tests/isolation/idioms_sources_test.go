package isolation

// besideAutocommit runs a statement in two clients. The transaction of A stands for the time until an autocommit statement commits.
func besideAutocommit(p program) []program { return []program{tx(p), p} }

func shadowCopy(name, clause string) idiom {
	return idiom{
		name: name,
		schema: []string{"CREATE TABLE live (id INT PRIMARY KEY, v INT)", "CREATE TABLE shadow LIKE live",
			"CREATE TRIGGER follow AFTER DELETE ON live FOR EACH ROW DELETE IGNORE FROM shadow WHERE shadow.id <=> OLD.id"},
		rows: []string{"INSERT INTO live VALUES (1, 1), (2, 2), (3, 3)"},
		clients: []program{tx(statements("INSERT IGNORE INTO shadow SELECT * FROM live WHERE id BETWEEN 1 AND 9" + clause)),
			statements("DELETE FROM live WHERE id = 2")},
		orders: []string{"ABA"}, invariant: "(SELECT GROUP_CONCAT(id ORDER BY id) = '1,3' FROM shadow)",
	}
}

// sourceIdioms rely on a change to lock what it reads.
var sourceIdioms = []idiom{shadowCopy("shadow copy", ""), shadowCopy("locking shadow copy", " LOCK IN SHARE MODE"), {
	name:   "insert unless exists",
	schema: []string{"CREATE TABLE task (" + serial + ", name VARCHAR(20), open BOOL, KEY (name))"},
	rows:   []string{"INSERT INTO task VALUES (1, 'renew', FALSE)"},
	clients: besideAutocommit(statements(`INSERT INTO task (name, open) SELECT 'renew', TRUE FROM DUAL
		WHERE NOT EXISTS (SELECT 1 FROM task WHERE name = 'renew' AND open)`)),
	orders: []string{"ABA"}, invariant: "(SELECT SUM(open) = 1 FROM task)",
}, {
	name: "number by subquery", schema: invoiceSchema, rows: []string{invoiceRows[0] + ", (11, 1, 0), (12, 1, 0)"},
	clients: besideAutocommit(func(c *client) {
		c.do("UPDATE invoice SET no = (SELECT n FROM (SELECT MAX(no) + 1 n FROM invoice) m) WHERE id = %d", 10+c.number)
	}),
	orders: []string{"ABA"}, invariant: distinctNumbers,
}, {
	name: "reserve in one statement", schema: stockSchema, rows: stockRows,
	clients: besideAutocommit(statements(`INSERT INTO hold (item, qty) SELECT 1, 7 FROM DUAL
		WHERE 7 <= (SELECT qty FROM stock WHERE item = 1 FOR UPDATE)
			- (SELECT COALESCE(SUM(qty), 0) FROM hold WHERE item = 1 LOCK IN SHARE MODE)`)),
	orders: []string{"ABA"}, invariant: reservedOnce,
}, {
	name:   "move staged rows",
	schema: []string{"CREATE TABLE staged (id INT PRIMARY KEY)", "CREATE TABLE kept LIKE staged"},
	rows:   []string{"INSERT INTO staged VALUES (2), (10)"},
	clients: []program{tx(statements("INSERT INTO kept SELECT * FROM staged WHERE id <= 10", "DELETE FROM staged WHERE id <= 10")),
		statements("INSERT INTO staged VALUES (5)")},
	orders: []string{"ABAA"}, invariant: "(SELECT COUNT(*) FROM staged) + (SELECT COUNT(*) FROM kept) = 3",
}, {
	name: "archive a row",
	schema: []string{"CREATE TABLE bill (id INT PRIMARY KEY, paid INT)", "CREATE TABLE archive LIKE bill",
		"CREATE TABLE receipt (paid INT)"},
	rows: []string{"INSERT INTO bill VALUES (1, 0)"},
	clients: []program{tx(statements("INSERT INTO archive SELECT * FROM bill WHERE id = 1", "DELETE FROM bill WHERE id = 1")),
		tx(func(c *client) {
			if c.do("UPDATE bill SET paid = 50 WHERE id = 1") > 0 {
				c.do("INSERT INTO receipt VALUES (50)")
			}
		})},
	orders: []string{"ABBBAA", "BABBAA"}, invariant: "(SELECT paid FROM archive) = (SELECT COALESCE(SUM(paid), 0) FROM receipt)",
}, {
	name: "recount",
	schema: []string{"CREATE TABLE project (id INT PRIMARY KEY, fans INT)",
		"CREATE TABLE fan (" + serial + ", project INT, KEY (project))"},
	rows: []string{"INSERT INTO project VALUES (1, 0)"},
	clients: twice(tx(statements("INSERT INTO fan (project) VALUES (1)",
		"UPDATE project SET fans = (SELECT COUNT(*) FROM fan WHERE project = 1) WHERE id = 1"))),
	orders: []string{"ABABAB"}, invariant: "(SELECT fans = 2 FROM project)",
}, {
	// After MediaWiki's former hit counter, with a transaction in place of its table lock.
	name:   "roll up hits",
	schema: []string{"CREATE TABLE page (id INT PRIMARY KEY, views INT)", "CREATE TABLE hit (page INT)"},
	rows:   []string{"INSERT INTO page VALUES (1, 0), (2, 0)", "INSERT INTO hit VALUES (1), (1), (2)"},
	clients: []program{
		tx(statements("UPDATE page JOIN (SELECT page, COUNT(*) n FROM hit GROUP BY page) h ON h.page = page.id SET views = views + n",
			"DELETE FROM hit")),
		statements("INSERT INTO hit VALUES (1)", "INSERT INTO hit VALUES (2)"), tx(statements("INSERT INTO hit VALUES (2)"))},
	orders: []string{"ABABA", "CACAA"}, invariant: "(SELECT SUM(views) FROM page) + (SELECT COUNT(*) FROM hit) = 6",
}, {
	// WordPress plugins delete unused terms with an anti-join. There is no foreign key.
	name:   "delete orphans",
	schema: []string{"CREATE TABLE term (id INT PRIMARY KEY)", "CREATE TABLE tagging (" + serial + ", term INT, KEY (term))"},
	rows:   []string{"INSERT INTO term VALUES (1), (2)", "INSERT INTO tagging VALUES (1, 2)"},
	clients: []program{tx(statements("INSERT INTO tagging (term) SELECT id FROM term WHERE id = 1")),
		tx(statements("DELETE term FROM term LEFT JOIN tagging ON tagging.term = term.id WHERE tagging.id IS NULL"))},
	orders: []string{"ABBA", "BAAB"}, invariant: "NOT EXISTS (SELECT 1 FROM tagging WHERE term NOT IN (SELECT id FROM term))",
}}
