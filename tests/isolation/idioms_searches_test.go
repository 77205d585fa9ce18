package isolation

const serial = "id INT AUTO_INCREMENT PRIMARY KEY"

var (
	invoiceSchema = []string{"CREATE TABLE invoice (" + serial + ", series INT, no INT, KEY (series, no))"}
	invoiceRows   = []string{"INSERT INTO invoice VALUES (1, 1, 1), (2, 1, 2), (3, 9, 1)"}
	stockSchema   = []string{"CREATE TABLE stock (item INT PRIMARY KEY, qty INT)",
		"CREATE TABLE hold (" + serial + ", item INT, qty INT, KEY (item))"}
	stockRows = []string{"INSERT INTO stock VALUES (1, 10), (2, 10)", "INSERT INTO hold VALUES (1, 2, 3)"}
)

const (
	distinctNumbers = "(SELECT COUNT(*) = 5 AND COUNT(DISTINCT series, no) = 5 FROM invoice)"
	reservedOnce    = "(SELECT SUM(qty) = 7 FROM hold WHERE item = 1)"
)

func numberInvoice(series int) program {
	return tx(func(c *client) {
		no := c.do("SELECT COALESCE(MAX(no), 0) + 1 FROM invoice WHERE series = %d FOR UPDATE", series)
		c.do("INSERT INTO invoice (series, no) VALUES (%d, %d)", series, no)
	})
}

func twice(p program) []program  { return []program{p, p} }
func thrice(p program) []program { return []program{p, p, p} }

// searchIdioms rely on a search to keep others from adding rows that it would have found.
var searchIdioms = []idiom{{
	name: "first number", schema: invoiceSchema, rows: invoiceRows,
	clients: twice(numberInvoice(5)), orders: []string{"ABABAB", "AABBBA"}, invariant: distinctNumbers,
}, {
	name: "reserve by sum", schema: stockSchema, rows: stockRows,
	clients: twice(tx(func(c *client) {
		if c.do("SELECT COALESCE(SUM(qty), 0) FROM hold WHERE item = 1 FOR UPDATE")+7 <= 10 {
			c.do("INSERT INTO hold (item, qty) VALUES (1, 7)")
		}
	})),
	orders: []string{"ABABAB", "AABBBA"}, invariant: reservedOnce,
}, {
	name:   "booking overlap",
	schema: []string{"CREATE TABLE stay (" + serial + ", room INT, a INT, b INT, KEY (room, a))"},
	rows:   []string{"INSERT INTO stay VALUES (1, 1, 1, 3), (2, 1, 20, 22)"},
	clients: twice(tx(func(c *client) {
		from, to := 10+c.number, 14+c.number
		if c.do("SELECT id FROM stay WHERE room = 1 AND a < %d AND b > %d FOR UPDATE", to, from) == 0 {
			c.do("INSERT INTO stay (room, a, b) VALUES (1, %d, %d)", from, to)
		}
	})),
	orders: []string{"ABABAB", "ABBBAA"}, invariant: "(SELECT COUNT(*) = 1 FROM stay WHERE 13 BETWEEN a AND b)",
}, {
	name:   "update else insert",
	schema: []string{"CREATE TABLE target (" + serial + ", who INT, uses INT, KEY (who))"},
	rows:   []string{"INSERT INTO target VALUES (1, 1, 1), (2, 9, 1)"},
	clients: twice(tx(func(c *client) {
		if c.do("UPDATE target SET uses = uses + 1 WHERE who = 5") == 0 {
			c.do("INSERT INTO target (who, uses) VALUES (5, 1)")
		}
	})),
	orders: []string{"ABABAB", "AABBBA"}, invariant: "(SELECT COUNT(*) = 1 AND SUM(uses) = 2 FROM target WHERE who = 5)",
}, {
	// A user may have two recent uploads.
	name:   "quota",
	schema: []string{"CREATE TABLE upload (" + serial + ", owner INT, day INT, KEY (owner, day))"},
	rows:   []string{"INSERT INTO upload VALUES (1, 1, 1), (2, 1, 6), (3, 2, 6)"},
	clients: thrice(tx(func(c *client) {
		if c.do("SELECT COUNT(*) FROM upload WHERE owner = 1 AND day >= 5 FOR UPDATE") < 2 {
			c.do("INSERT INTO upload (owner, day) VALUES (1, 7)")
		}
	})),
	orders: []string{"ABCABCABC", "AABBCCA"}, invariant: "(SELECT COUNT(*) = 2 FROM upload WHERE owner = 1 AND day >= 5)",
}, {
	// An update by primary key moves a row into the range that the other client has searched.
	name:   "idempotency key",
	schema: []string{"CREATE TABLE sale (id INT PRIMARY KEY, token INT, KEY (token))"},
	rows:   []string{"INSERT INTO sale VALUES (1, NULL), (2, NULL), (3, 9)"},
	clients: twice(tx(func(c *client) {
		if c.do("SELECT id FROM sale WHERE token = 5 LIMIT 1 FOR UPDATE") == 0 {
			c.do("UPDATE sale SET token = 5 WHERE id = %d", c.number)
		}
	})),
	orders: []string{"ABABAB", "AABBBA"}, invariant: "(SELECT COUNT(*) = 1 FROM sale WHERE token = 5)",
}, {
	name:   "replace a set",
	schema: []string{"CREATE TABLE membership (person INT, team INT, PRIMARY KEY (person, team))"},
	rows:   []string{"INSERT INTO membership VALUES (1, 1), (9, 1)"},
	clients: twice(tx(func(c *client) {
		c.do("DELETE FROM membership WHERE person = 5")
		c.do("INSERT INTO membership VALUES (5, %d), (5, %d)", c.number, 10+c.number)
	})),
	orders:    []string{"ABABAB", "AABBAB"},
	invariant: "(SELECT COUNT(*) = 2 AND MAX(team) - MIN(team) = 10 FROM membership WHERE person = 5)",
}, {
	name:   "one default",
	schema: []string{"CREATE TABLE address (" + serial + ", owner INT, preferred BOOL, KEY (owner))"},
	rows:   []string{"INSERT INTO address VALUES (1, 1, FALSE), (2, 2, TRUE)"},
	clients: twice(tx(statements("UPDATE address SET preferred = FALSE WHERE owner = 1 AND preferred",
		"INSERT INTO address (owner, preferred) VALUES (1, TRUE)"))),
	orders:    []string{"ABABAB", "AABBAB"},
	invariant: "(SELECT COUNT(*) = 3 AND SUM(preferred) = 1 FROM address WHERE owner = 1)",
}, {
	// Each entry of an audit log refers to the last one. The log is empty at first.
	name:   "hash chain",
	schema: []string{"CREATE TABLE audit (" + serial + ", previous INT, hash INT)"},
	clients: thrice(tx(func(c *client) {
		last := c.do("SELECT hash FROM audit ORDER BY id DESC LIMIT 1 FOR UPDATE")
		c.do("INSERT INTO audit (previous, hash) VALUES (%d, %d)", last, 10*last+c.number)
	})),
	orders: []string{"ABCABCABC", "AAABCBCBC"}, invariant: "(SELECT COUNT(DISTINCT previous) = 3 FROM audit)",
}, {
	// After acts_as_list, which shifts the later items before it inserts one.
	name:   "list position",
	schema: []string{"CREATE TABLE item (" + serial + ", list INT, position INT, KEY (list, position))"},
	rows:   []string{"INSERT INTO item VALUES (1, 1, 1), (2, 1, 2), (3, 2, 1)"},
	clients: twice(tx(func(c *client) {
		position := 5 - 2*c.number // A appends, and B prepends
		c.do("UPDATE item SET position = position + 1 WHERE list = 1 AND position >= %d", position)
		c.do("INSERT INTO item (list, position) VALUES (1, %d)", position)
	})),
	orders:    []string{"ABABAB", "AABBAB", "BBAABA"},
	invariant: "(SELECT COUNT(DISTINCT position) = 4 AND MAX(position) = 4 FROM item WHERE list = 1)",
}, {
	// After MediaWiki's Category::refreshCounts, which locks the links and their gaps, and then counts them in a snapshot.
	name: "refresh a count",
	schema: []string{"CREATE TABLE category (id INT PRIMARY KEY, pages INT)", "CREATE TABLE page (id INT PRIMARY KEY)",
		"CREATE TABLE link (page INT, category INT, PRIMARY KEY (page, category), KEY (category))"},
	rows: []string{"INSERT INTO category VALUES (1, 7)", "INSERT INTO page VALUES (1), (2)", "INSERT INTO link VALUES (1, 1)"},
	clients: []program{tx(func(c *client) {
		const count = "SELECT COUNT(*) FROM link JOIN page ON page.id = link.page WHERE category = 1"
		c.do("SELECT id FROM category WHERE id = 1 FOR UPDATE")
		c.do(count + " LOCK IN SHARE MODE")
		c.do("UPDATE category SET pages = %d WHERE id = 1", c.do(count))
	}), tx(statements("INSERT INTO link VALUES (2, 1)", "UPDATE category SET pages = pages + 1 WHERE id = 1"))},
	orders: []string{"AABABABA", "BAABBAAA"}, invariant: "(SELECT pages = 2 FROM category)",
}}
