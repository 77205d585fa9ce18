package judge

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqlgen/randomschema"
)

// Larger numbers need a disposable server: MySQL 9.7.4 crashes on procedure 182 of the default seed.
var programs = flag.Int("programs", 150, "how many stored procedures TestPrograms generates")

// TestPrograms compares random stored procedures with the oracle. They use blocks, loops, conditions, handlers, signals and cursors
// over three integers, a string and a table. It compares all result sets of a call, the output parameters and the table.
func TestPrograms(t *testing.T) {
	if *judgeDSN == "" {
		t.Skip("needs -judge")
	}
	ctx := context.Background()
	servers := []*server{openOurs(t), open(t, "judge", *judgeDSN)}
	for _, s := range servers {
		setup(ctx, t, s, []string{"CREATE TABLE t (id INT PRIMARY KEY, a INT, b VARCHAR(10))"})
		require.NoError(t, s.exec(ctx, randomschema.Mode))
	}
	g := &programGenerator{r: rand.New(rand.NewPCG(*seed, 3))}
	for n := range *programs {
		body := g.block(0, nil, 2+g.r.IntN(4))
		statements := []string{
			"DELETE FROM t", "INSERT INTO t VALUES (1, 10, 'a'), (2, 20, 'b'), (3, NULL, 'c')",
			fmt.Sprintf("CREATE PROCEDURE r%d(v0 INT, INOUT v1 INT, OUT s0 VARCHAR(20)) BEGIN DECLARE v2 INT DEFAULT 0; "+
				"SET s0 = 's'; BEGIN %s END; END", n, body),
			"SET @v = 3", fmt.Sprintf("CALL r%d(%d, @v, @s)", n, g.r.IntN(5)), "SELECT @v, @s", "SELECT * FROM t ORDER BY id",
		}
		for _, text := range statements {
			ours, judge := outcomeOf(ctx, t, servers[0], text), outcomeOf(ctx, t, servers[1], text)
			require.Equal(t, judge, ours, "%s\n%s", text, statements[2])
		}
	}
}

// outcomeOf returns the rows of all result sets of a statement, and its error code.
func outcomeOf(ctx context.Context, t *testing.T, s *server, text string) string {
	var out strings.Builder
	rows, err := s.conn.QueryContext(ctx, text)
	for more := err == nil; more; more = rows.NextResultSet() {
		names, err := rows.Columns()
		require.NoError(t, err)
		cells, into := make([]*string, len(names)), make([]any, len(names))
		for i := range cells {
			into[i] = &cells[i]
		}
		for rows.Next() {
			require.NoError(t, rows.Scan(into...))
			for _, c := range cells {
				if c == nil {
					out.WriteString("NULL ")
				} else {
					fmt.Fprintf(&out, "%q ", *c)
				}
			}
			out.WriteString("\n")
		}
	}
	if err == nil {
		err = errors.Join(rows.Err(), rows.Close())
	}
	if my := (*mysql.MySQLError)(nil); errors.As(err, &my) {
		fmt.Fprintf(&out, "error %d", my.Number)
	} else {
		require.NoError(t, err, text)
	}
	return out.String()
}

// programGenerator generates procedure bodies.
type programGenerator struct {
	r      *rand.Rand
	labels int
}

func (g *programGenerator) oneOf(list ...string) string { return list[g.r.IntN(len(list))] }

func (g *programGenerator) variable() string { return g.oneOf("v0", "v1", "v2") }

func (g *programGenerator) number(depth int) string {
	if depth > 2 {
		return g.oneOf(g.variable(), fmt.Sprint(g.r.IntN(15)-3))
	}
	a, b := g.number(depth+1), g.number(depth+1)
	return g.oneOf(g.variable(), fmt.Sprint(g.r.IntN(15)-3), "IFNULL("+a+", "+b+")", "("+a+g.oneOf(" + ", " - ", " * ")+b+")",
		"IF("+g.condition(depth+1)+", "+a+", "+b+")", "CASE WHEN "+g.condition(depth+1)+" THEN "+a+" ELSE "+b+" END",
		"(SELECT MAX(a) FROM t WHERE id < "+a+")")
}

func (g *programGenerator) condition(depth int) string {
	plain := g.number(depth+1) + g.oneOf(" < ", " > ", " = ", " <> ", " <=> ") + g.number(depth+1)
	if depth > 2 {
		return plain
	}
	return g.oneOf(plain, g.variable()+" IS NULL", "("+plain+")"+g.oneOf(" AND ", " OR ")+"("+g.condition(depth+1)+")")
}

// block generates declarations and n statements. loops are the labels of the enclosing loops.
func (g *programGenerator) block(depth int, loops []string, n int) string {
	var out strings.Builder
	if g.r.IntN(3) == 0 {
		out.WriteString("DECLARE " + g.variable() + " INT DEFAULT " + g.number(1) + "; ")
	}
	if g.r.IntN(2) == 0 {
		fmt.Fprintf(&out, "DECLARE %s HANDLER FOR %s SET v2 = v2 + 1, s0 = 'h'; ", g.oneOf("CONTINUE", "EXIT"),
			g.oneOf("SQLEXCEPTION", "NOT FOUND", "SQLSTATE '23000'", "1062", "SQLSTATE '45000'", "SQLWARNING"))
	}
	for range n {
		out.WriteString(g.statement(depth, loops) + "; ")
	}
	return out.String()
}

func (g *programGenerator) statement(depth int, loops []string) string {
	simple := g.oneOf("SET "+g.variable()+" = "+g.number(0),
		"SET s0 = "+g.oneOf("'x'", "LEFT(s0, 3)", "CONCAT_WS('-', v0, v1)"), "SELECT v0, v1, v2, s0",
		"INSERT INTO t VALUES ("+g.number(3)+", "+g.number(3)+", 'new')",
		"UPDATE t SET a = "+g.number(3)+" WHERE id = "+g.number(3), "DELETE FROM t WHERE id = v0",
		"SELECT a INTO "+g.variable()+" FROM t WHERE id = "+g.number(1),
		"SIGNAL SQLSTATE '"+g.oneOf("45000", "45001", "01000", "02000")+"'")
	if depth > 2 || g.r.IntN(2) == 0 {
		return simple
	}
	some := func(loops []string) string { return "BEGIN " + g.block(depth+1, loops, 1+g.r.IntN(3)) + "END" }
	switch g.r.IntN(5) {
	case 0:
		return "IF " + g.condition(0) + " THEN " + some(loops) + "; ELSE " + some(loops) + "; END IF"
	case 1:
		return "CASE " + g.number(1) + " WHEN " + g.number(1) + " THEN " + some(loops) + "; " + g.oneOf("",
			"ELSE "+some(loops)+"; ") + "END CASE"
	case 2:
		if len(loops) > 0 {
			return g.oneOf("LEAVE ", "ITERATE ") + g.oneOf(loops...)
		}
		return some(loops)
	case 3:
		g.labels++
		return fmt.Sprintf("BEGIN DECLARE done, x INT DEFAULT 0; DECLARE c CURSOR FOR SELECT a FROM t ORDER BY id; "+
			"DECLARE CONTINUE HANDLER FOR NOT FOUND SET done = 1; "+
			"OPEN c; l%d: LOOP FETCH c INTO x; IF done THEN LEAVE l%[1]d; END IF; SET v1 = IFNULL(v1, 0) + IFNULL(x, 0); "+
			"END LOOP; CLOSE c; END", g.labels)
	}
	g.labels++
	label, counter := fmt.Sprintf("l%d", g.labels), fmt.Sprintf("@i%d", depth)
	inner := some(append(loops[:len(loops):len(loops)], label))
	return fmt.Sprintf("BEGIN SET %[1]s = 0; %[2]s: WHILE %[1]s < %[3]d DO SET %[1]s = %[1]s + 1; %[4]s; END WHILE; END",
		counter, label, 1+g.r.IntN(4), inner)
}
