package judge

import "github.com/stretchr/testify/assert"

// testEarlySubqueries checks that a subquery is refused if it reads an assigned variable but cannot run for each row.
func testEarlySubqueries(s *site) {
	s.resetTables()
	for _, text := range []string{
		"UPDATE t SET v = (@n := v) WHERE id IN (SELECT id FROM u WHERE v > @n)",
		"SELECT @n := t.v FROM t JOIN u ON u.id = (SELECT MIN(id) FROM u WHERE v > @n)",
		"SELECT @n := v, (id, v) = (SELECT id, v FROM u WHERE id = @n) FROM t",
	} {
		assert.Equal(s.t, "error 1235", s.admin.try(text), text)
	}
}
