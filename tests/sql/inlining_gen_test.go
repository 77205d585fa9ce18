package sql

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

var (
	functionSeed = flag.Uint64("function-seed", 1, "seed of the generated functions")
	generated    = flag.Int("functions", 60, "number of generated functions")
)

// class is a family of types. In a template, $n stands for a number, $s for a string and $t for a date or time.
type class struct{ types, columns, literals, templates []string }

var classes = map[byte]class{
	'n': {
		types:    []string{"INT", "BIGINT", "TINYINT", "BIGINT UNSIGNED", "DECIMAL(10,2)", "DECIMAL(30,6)", "DOUBLE", "FLOAT", "BIT(8)"},
		columns:  []string{"i", "u", "d", "r"},
		literals: []string{"0", "2", "-7", "1.19", "0.5e0", "NULL"},
		templates: []string{
			"($n + $n)", "($n * $n)", "($n / $n)", "ROUND($n, 1)", "SQRT($n)", "COALESCE($n, $n)", "IF($s = $s, $n, $n)", "LENGTH($s)",
			"CASE WHEN $n > $n THEN $n END", "DATEDIFF($t, $t)", "UNIX_TIMESTAMP($t)", "($s + 1)", "($n IN ($n, 2))",
		},
	},
	's': {
		types: []string{
			"VARCHAR(40)", "VARCHAR(4)", "CHAR(10)", "TEXT", "VARBINARY(30)", "VARCHAR(20) CHARSET latin1", "ENUM('abc', '12.5')", "JSON",
		},
		columns:   []string{"s", "e", "j", "l", "b"},
		literals:  []string{"'x'", "'5'", "''"},
		templates: []string{"CONCAT($s, $n)", "UPPER($s)", "TRIM($s)", "IFNULL($s, $s)", "DATE_FORMAT($t, '%M %H')", "JSON_ARRAY($n)"},
	},
	't': {
		types:     []string{"DATE", "DATETIME", "DATETIME(3)", "TIMESTAMP"},
		columns:   []string{"dt", "ts"},
		literals:  []string{"DATE '2024-01-31'"},
		templates: []string{"($t + INTERVAL $n DAY)", "LAST_DAY($t)", "DATE($s)", "COALESCE($t, $t)", "FROM_UNIXTIME($n)"},
	},
}

// signature is a function's name, and the classes of its parameters and result.
type signature struct {
	name, params string
	result       byte
}

type generator struct {
	*rand.Rand
	functions []signature
}

func pickFrom[T any](g *generator, list ...T) T { return list[g.IntN(len(list))] }

func (g *generator) class() byte { return pickFrom(g, []byte("nnnsst")...) }

func (g *generator) call(f signature, argument func(class byte) string) string {
	var args []string
	for _, c := range []byte(f.params) {
		args = append(args, argument(c))
	}
	return f.name + "(" + strings.Join(args, ", ") + ")"
}

// expr generates an expression of a class over parameters of the given classes.
func (g *generator) expr(of byte, params string, depth int) string {
	if at := strings.LastIndexByte(params[:1+g.IntN(len(params))], of); depth == 0 && at >= 0 {
		return fmt.Sprint("p", at)
	} else if depth == 0 {
		return pickFrom(g, classes[of].literals...)
	}
	operand := func(c byte) string { return g.expr(c, params, g.IntN(depth)) }
	if len(g.functions) > 0 && g.IntN(3) == 0 {
		if f := pickFrom(g, g.functions...); f.result == of {
			return g.call(f, operand)
		}
	}
	parts := strings.Split(pickFrom(g, classes[of].templates...), "$")
	for i, part := range parts[1:] {
		parts[i+1] = operand(part[0]) + part[1:]
	}
	return strings.Join(parts, "")
}

func (g *generator) definition() string {
	f := signature{name: fmt.Sprint("f", len(g.functions))}
	var params []string
	for i := range 1 + g.IntN(3) {
		c := g.class()
		f.params, params = f.params+string(c), append(params, fmt.Sprintf("p%d %s", i, pickFrom(g, classes[c].types...)))
	}
	f.result = pickFrom(g, f.params[0], f.params[0], g.class())
	body := g.expr(f.params[0], f.params, g.IntN(3))
	g.functions = append(g.functions, f)
	return fmt.Sprintf("CREATE FUNCTION %s(%s) RETURNS %s RETURN %s",
		f.name, strings.Join(params, ", "), pickFrom(g, classes[f.result].types...), body)
}

// testGenerated compares generated functions with the interpreter, in all combinations of strict and lenient callers and functions.
func testGenerated(s session, _ *testcluster.Cluster) {
	s.exec(`CREATE TABLE v (id INT PRIMARY KEY, i INT, u BIGINT UNSIGNED, d DECIMAL(12,3), r DOUBLE, s VARCHAR(30), e ENUM('a', '12'),
			j JSON, dt DATETIME(3), ts TIMESTAMP NULL, l VARCHAR(3) CHARSET latin1, b VARBINARY(3))`,
		`INSERT INTO v (id, i, u, d, r, s, e, j, dt, ts) VALUES
			(0, 1, 0, 1.005, 0.1, 'abc', 'a', '1', '2024-02-29 23:59:59.6', '2024-07-01 02:30:00'),
			(1, -3, 255, -2.5, -2.5, '12.5', '12', '"x"', '2024-03-31 02:30:00', '2024-10-27 01:30:00'),
			(2, 2147483647, 18446744073709551615, 999.995, 1e10, 'Äb   ', 'a', '[2.5]', '9999-12-31', '1980-01-01'),
			(3, 0, 7, 0, 3.5, '2024-02-29', '12', 'true', '2000-01-01', '2000-01-01')`,
		"UPDATE v SET l = ELT(id, 'é', '1 '), b = ELT(id, x'E9', '12')", "INSERT INTO v (id) VALUES (4)")
	g := &generator{Rand: rand.New(rand.NewPCG(*functionSeed, 1))}
	argument := func(c byte) string {
		of := classes[pickFrom(g, c, c, c, g.class())]
		return pickFrom(g, pickFrom(g, of.columns, of.columns, of.columns, of.literals)...)
	}
	inlined, succeeded := 0, 0
	for range *generated {
		definition := g.definition()
		s.t.Log(definition)
		s.exec("SET sql_mode = "+pickFrom(g, "DEFAULT", "''"), definition, "SET sql_mode = "+pickFrom(g, "DEFAULT", "''"))
		call := g.call(g.functions[len(g.functions)-1], argument)
		text := "SELECT " + call + " FROM v"
		if s.inlines(text) {
			inlined++
		}
		s.both(text)
		// An aggregate's argument is evaluated in the store.
		if s.both(fmt.Sprintf("SELECT MAX(HEX(CONCAT(%s))) FROM v WHERE id + 0 = %d", call, g.IntN(5))).err == "" {
			succeeded++
		}
	}
	require.Greater(s.t, inlined, *generated*9/10)
	require.Greater(s.t, succeeded, *generated/2)
}
