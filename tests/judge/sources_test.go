package judge

import (
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqlgen/corner"
)

// source is a way in which an argument reaches a function.
type source struct {
	name string
	// classes are those of the values that can come this way; "" means all.
	classes string
	// observe evaluates the calls, and returns the answer for each.
	observe func(o *observer, calls []corner.Call) []evaluation
}

// sources begins with the column, from which the others are expected to differ in the same way on both servers.
var sources = []source{
	{"column", "", inQuery("arguments", func(v corner.Value) string { return "arguments." + v.Column() })},
	{"literal", "", inQuery("", func(v corner.Value) string { return v.Literal })},
	{"view column", "iunrdsxDthj", inQuery("literals", func(v corner.Value) string { return "literals." + v.Column() })},
	{"user variable", "", inQuery("", func(v corner.Value) string { return "@" + v.Column() })},
	{"text parameter", "", asParameter(func(v corner.Value) any { return v.Text })},
	{"integer parameter", "iny", asParameter(func(v corner.Value) any { return must(strconv.ParseInt(v.Text, 10, 64)) })},
	{"unsigned parameter", "u", asParameter(func(v corner.Value) any { return must(strconv.ParseUint(v.Text, 10, 64)) })},
	{"double parameter", "rdin", asParameter(func(v corner.Value) any { return must(strconv.ParseFloat(v.Text, 64)) })},
	{"decimal parameter", "di", asWireType(textWithType(protocol.MYSQL_TYPE_NEWDECIMAL))},
	{"temporal parameter", "Dth", asWireType(packedTime)},
	{"blob parameter", "xsjdt", asWireType(textWithType(protocol.MYSQL_TYPE_BLOB))},
	{"NULL parameter", "", asParameter(func(corner.Value) any { return nil })},
	{"parameter of EXECUTE", "dxsi", inExecute},
	{"routine variable", "", inProcedure(func(v corner.Value) string { return "arguments." + v.Column() })},
	{"NULL routine variable", "", inProcedure(func(corner.Value) string { return "NULL" })},
	{"NEW.c", "", inTrigger},
	{"NULL user variable", "", inQuery("", func(v corner.Value) string { return "@null_" + v.Column() })},
	{"subquery", "", inQuery("", func(v corner.Value) string { return "(SELECT " + v.Column() + " FROM arguments)" })},
	{"aggregate", "", inDerivedTable("SELECT MAX(%[1]s) AS x FROM arguments")},
	{"window", "", inDerivedTable("SELECT FIRST_VALUE(%[1]s) OVER () AS x FROM arguments")},
	{"union", "", inDerivedTable("SELECT %[1]s AS x FROM arguments UNION SELECT %[1]s FROM arguments")},
	{"VALUES", "iunrdsxDthj", inDerivedTable("SELECT column_0 AS x FROM (VALUES ROW(%[2]s)) v")},
	{"derived blob parameter", "xsjdt", onWire(asBlob, "d.x", "peers, (SELECT ? AS x) d")},
	{"integer or double parameter", "in", onWire(asDeclared, "?", "peers")},
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// evaluation is the answer of a server for one expression.
type evaluation struct {
	Failed       bool   `json:"failed,omitempty"`
	Value        string `json:"value,omitempty"` // in Go's quotes; "" is NULL
	Type         string `json:"type,omitempty"`  // see typeClass; "" in a trigger, which returns no columns
	Collation    string `json:"collation,omitempty"`
	Coercibility int    `json:"coercibility,omitempty"`
}

// observer evaluates calls on one server.
type observer struct {
	t *testing.T
	*server
}

// sourcesSettings give the connection another collation than the tables have, so that each shows where it applies.
var sourcesSettings = []string{
	"SET NAMES utf8mb4 COLLATE utf8mb4_unicode_ci", "SET sql_mode = '" + strictMode + "'", "SET time_zone = '+05:30'",
	"SET timestamp = 1600000000",
}

// sourcesDate is the current date under sourcesSettings.
const sourcesDate = "2020-09-13"

func sourcesDatabase() string { return fmt.Sprint("judge_sources_", *seed) }

// sourcesSetup creates the tables, with MySQL's default collation, and the variables.
func sourcesSetup(database string) []string {
	var literals, variables, nulls []string
	for _, v := range corner.Arguments {
		literals, variables = append(literals, v.Literal+" AS "+v.Column()), append(variables, "@"+v.Column()+" = "+v.Literal)
		nulls = append(nulls, fmt.Sprintf("SET @null_%s = %s, @null_%[1]s = IF(FALSE, %[2]s, NULL)", v.Column(), v.Literal))
	}
	return slices.Concat(sourcesSettings, []string{
		"DROP DATABASE IF EXISTS " + database, "CREATE DATABASE " + database + " COLLATE utf8mb4_0900_ai_ci", "USE " + database,
		"CREATE VIEW literals AS SELECT " + strings.Join(literals, ", "), "SET " + strings.Join(variables, ", "),
	}, nulls, corner.ValuesTable("peers", corner.Peers), corner.ValuesTable("arguments", corner.Arguments),
		[]string{"CREATE TABLE inserted LIKE arguments"})
}

func (o *observer) run(statements ...string) {
	require.NoError(o.t, o.exec(o.t.Context(), statements...))
}

// observed is the select list that observes e.
func observed(e string) string { return fmt.Sprintf("%s, COLLATION(%[1]s), COERCIBILITY(%[1]s)", e) }

// query runs a statement that returns the columns of observed.
func (o *observer) query(text string, args ...any) evaluation {
	out, err := o.scan(text, args)
	if _, refused := errors.AsType[*mysql.MySQLError](err); refused {
		return evaluation{Failed: true}
	}
	require.NoError(o.t, err, "%s: %s", o.name, text)
	return out
}

func (o *observer) scan(text string, args []any) (out evaluation, _ error) {
	rows, err := o.conn.QueryContext(o.t.Context(), text, args...)
	if err != nil {
		return out, err
	}
	defer rows.Close()
	types, err := rows.ColumnTypes()
	if err != nil {
		return out, err
	}
	for rows.Next() {
		var v sql.NullString
		if err := rows.Scan(&v, &out.Collation, &out.Coercibility); err != nil {
			return out, err
		}
		if out.Type = typeClass(types[0].DatabaseTypeName()); v.Valid {
			out.Value = strconv.QuoteToASCII(v.String)
		}
	}
	return out.normalized(), rows.Err()
}

// normalized omits the collation of what is not a string.
func (e evaluation) normalized() evaluation {
	if e.Collation == "binary" && e.Type != "bytes" {
		e.Collation, e.Coercibility = "", 0
	}
	return e
}

func (e evaluation) isExact() bool { return e.Type == "integer" || e.Type == "decimal" }

// typeClass merges the types that differ only in their sizes.
func typeClass(name string) string {
	switch name = strings.TrimPrefix(name, "UNSIGNED "); {
	case strings.HasSuffix(name, "INT") || name == "YEAR" || name == "BIT":
		return "integer"
	case name == "FLOAT" || name == "DOUBLE":
		return "real"
	case strings.HasSuffix(name, "BINARY") || strings.HasSuffix(name, "BLOB"):
		return "bytes"
	case strings.HasSuffix(name, "CHAR") || strings.HasSuffix(name, "TEXT") || name == "ENUM" || name == "SET":
		return "text"
	case name == "TIMESTAMP":
		return "datetime"
	}
	return strings.ToLower(name)
}

func each(calls []corner.Call, observe func(int, corner.Call) evaluation) (out []evaluation) {
	for i, c := range calls {
		out = append(out, observe(i, c))
	}
	return out
}

// inQuery writes the argument into the text of a query, which also reads table unless that is "".
func inQuery(table string, argument func(corner.Value) string) func(*observer, []corner.Call) []evaluation {
	from := strings.TrimSuffix(" FROM peers, "+table, ", ")
	return func(o *observer, calls []corner.Call) []evaluation {
		return each(calls, func(_ int, c corner.Call) evaluation {
			return o.query("SELECT " + observed(c.With(argument(c.Argument))) + from)
		})
	}
}

// inDerivedTable passes the argument as the column x of a query, whose format takes the argument's column and its literal.
func inDerivedTable(format string) func(*observer, []corner.Call) []evaluation {
	return func(o *observer, calls []corner.Call) []evaluation {
		return each(calls, func(_ int, c corner.Call) evaluation {
			table := fmt.Sprintf(format, c.Argument.Column(), c.Argument.Literal)
			return o.query("SELECT " + observed(c.With("d.x")) + " FROM peers, (" + table + ") d")
		})
	}
}

// asParameter passes the argument in the binary protocol.
func asParameter(argument func(corner.Value) any) func(*observer, []corner.Call) []evaluation {
	return func(o *observer, calls []corner.Call) []evaluation {
		return each(calls, func(_ int, c corner.Call) evaluation {
			v := argument(c.Argument)
			return o.query("SELECT "+observed(c.With("?"))+" FROM peers", v, v, v)
		})
	}
}

// inExecute passes the argument in a user variable to EXECUTE.
func inExecute(o *observer, calls []corner.Call) []evaluation {
	return each(calls, func(_ int, c corner.Call) evaluation {
		text := strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace("SELECT " + observed(c.With("?")) + " FROM peers")
		if prepared := o.query("PREPARE p FROM '" + text + "'"); prepared.Failed {
			return prepared
		}
		return o.query(fmt.Sprintf("EXECUTE p USING @%s, @%[1]s, @%[1]s", c.Argument.Column()))
	})
}

// branches runs the statement for the call with the number @n, by a binary search. first is the number of calls[0].
func branches(calls []corner.Call, first int, statement func(corner.Call) string) string {
	if len(calls) == 1 {
		return statement(calls[0]) + ";"
	}
	half := len(calls) / 2
	return fmt.Sprintf("IF @n < %d THEN %s ELSE %s END IF;",
		first+half, branches(calls[:half], first, statement), branches(calls[half:], first+half, statement))
}

// inProcedure passes the argument in a variable, whose value is read from the table of arguments.
func inProcedure(value func(corner.Value) string) func(*observer, []corner.Call) []evaluation {
	return func(o *observer, calls []corner.Call) []evaluation {
		var declarations, names, values []string
		for _, v := range corner.Arguments {
			name := "p" + v.Column()
			declarations = append(declarations, "DECLARE "+name+" "+v.Type+";")
			names, values = append(names, name), append(values, value(v))
		}
		body := branches(calls, 0, func(c corner.Call) string {
			return "SELECT " + observed(c.With("p"+c.Argument.Column())) + " FROM peers"
		})
		o.run("DROP PROCEDURE IF EXISTS observe")
		o.run(fmt.Sprintf("CREATE PROCEDURE observe() BEGIN %s SELECT %s INTO %s FROM arguments; %s END",
			strings.Join(declarations, " "), strings.Join(values, ", "), strings.Join(names, ", "), body))
		return each(calls, func(i int, _ corner.Call) evaluation {
			o.run(fmt.Sprint("SET @n = ", i))
			return o.query("CALL observe()")
		})
	}
}

// inTrigger passes the argument as a column of NEW. The trigger leaves the result as text in a variable.
func inTrigger(o *observer, calls []corner.Call) []evaluation {
	body := branches(calls, 0, func(c corner.Call) string {
		return fmt.Sprintf("SELECT CONCAT(%s), COLLATION(%[1]s), COERCIBILITY(%[1]s) INTO @value, @collation, @coercibility FROM peers",
			c.With("NEW."+c.Argument.Column()))
	})
	o.run("DROP TRIGGER IF EXISTS observe", "SET sql_mode = ''", // so that warnings do not fail the INSERT
		"CREATE TRIGGER observe AFTER INSERT ON inserted FOR EACH ROW BEGIN "+body+" END", "SET sql_mode = '"+strictMode+"'")
	return each(calls, func(i int, _ corner.Call) evaluation {
		o.run(fmt.Sprint("SET @n = ", i), "BEGIN")
		defer o.run("ROLLBACK")
		if insert := o.query("INSERT INTO inserted SELECT * FROM arguments"); insert.Failed {
			return insert
		}
		out := o.query("SELECT @value, @collation, @coercibility")
		out.Type = ""
		return out.normalized()
	})
}
