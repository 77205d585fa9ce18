package main

import (
	"fmt"
	"math/rand/v2"
)

// This file has the shapes with large definitions and values.

const partitionedColumns = "(id INT, s INT, k INT, v INT, PRIMARY KEY (id, s), KEY (k)) PARTITION BY "

func hashPartitions(c *shapeClient, n int) {
	c.load("t", fmt.Sprint(partitionedColumns, "HASH (id) PARTITIONS ", n), "i, 0, i, i", 15_000)
}

func rangePartitions(c *shapeClient, n int) {
	c.run("CREATE TABLE t " + partitionedColumns + "RANGE (id) (" + listed(n-1, ", ", "PARTITION p# VALUES LESS THAN (#5)") + ")")
}

// joinChain reads one row of each of n tables.
func joinChain(join string) preparation {
	return func(c *shapeClient, n int) operation {
		for i := range n {
			c.load(numbered("t#", i), "(id INT PRIMARY KEY, nx INT, v INT)", "i, i, i", 200)
		}
		joins := listedBy(n-1, " ", func(i int) string { return fmt.Sprintf("%s t%d ON t%[2]d.id = t%d.nx", join, i+1, i) })
		return c.op("SELECT " + listed(n, ", ", "t#.v") + " FROM t0 " + joins + " WHERE t0.id = 7")
	}
}

// nestedViews has n views, each of which uses a column of the one below twice.
func nestedViews(c *shapeClient, n int) operation {
	c.load("w0", "(id INT PRIMARY KEY, v BIGINT)", "i, i", 1000)
	for i := range n {
		c.run(fmt.Sprintf("CREATE VIEW w%d AS SELECT id, v + v AS v FROM w%d", i+1, i))
	}
	return c.op(numbered("SELECT v FROM w# WHERE id = 7 AND v > 0", n))
}

func wideTable(c *shapeClient, n int) {
	c.load("t", "(id INT PRIMARY KEY, "+listed(n, ", ", "c# INT")+")", "i, "+listed(n, ", ", "i + #"), 500)
}

func wideSelect(c *shapeClient, n int) operation {
	wideTable(c, n)
	return c.op("SELECT " + listed(n, ", ", "c#") + " FROM t WHERE id = 7")
}

// blobs has 30 rows of n bytes that cannot be compressed.
func blobs(c *shapeClient, n int) {
	c.load("t", "(id INT PRIMARY KEY, v INT, b LONGBLOB)", "i, 0, ''", 30)
	random := rand.NewChaCha8([32]byte{})
	for i := range 30 {
		blob := make([]byte, n)
		_, _ = random.Read(blob) // never fails
		c.run(fmt.Sprintf("UPDATE t SET b = x'%x' WHERE id = %d", blob, i))
	}
}

// largeJSON has one document of n numbered items.
func largeJSON(document, item string) setup {
	return func(c *shapeClient, n int) {
		c.run("CREATE TABLE t (id INT PRIMARY KEY, j JSON)",
			"INSERT INTO t VALUES (1, '"+fmt.Sprintf(document, listed(n, ", ", item))+"')")
	}
}

func documents(c *shapeClient, n int) {
	c.load("t", "(id INT PRIMARY KEY, b TEXT, FULLTEXT (b))", "i, CONCAT('common word', i % 100, ' rare', i, 'x text')", n)
}

// children has one parent with n children.
func children(action string) setup {
	return func(c *shapeClient, n int) {
		c.load("p", "(id INT PRIMARY KEY)", "i", 1)
		c.load("c", "(id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE "+action+")", "i, 0", n)
	}
}

func cascadeDelete(c *shapeClient, n int) operation {
	children("CASCADE")(c, n)
	return func() []string {
		defer c.run("ROLLBACK")
		return c.run("BEGIN", "DELETE FROM p WHERE id = 0", "SELECT COUNT(*) FROM c")
	}
}
