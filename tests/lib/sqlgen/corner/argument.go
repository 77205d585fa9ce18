package corner

import "strings"

// Value is an ordinary value of a class, as applications pass it.
type Value struct {
	Class string
	// Type is that of a column or a variable, and Literal a constant of that type.
	Type, Literal string
	// Text is the value as a driver sends it that has only text.
	Text string
}

// Column returns the name of the value's column in ValuesTable.
func (v Value) Column() string { return "v_" + classNames[v.Class] }

// classNames differ in more than letter case.
var classNames = map[string]string{
	"i": "int", "u": "unsigned", "n": "small", "r": "float", "d": "decimal", "y": "year", "b": "bit", "s": "text", "x": "bytes",
	"D": "date", "t": "datetime", "h": "time", "e": "enum", "z": "set", "j": "json",
}

// Peers has a value of every class. They are the columns of ValuesTable.
var Peers = []Value{
	{"i", "INT", "40", "40"},
	{"u", "BIGINT UNSIGNED", "9007199254740993", "9007199254740993"},
	{"n", "TINYINT", "2", "2"},
	{"r", "DOUBLE", "2.5e0", "2.5"},
	{"d", "DECIMAL(10,2)", "0.30", "0.30"},
	{"y", "YEAR", "2020", "2020"},
	{"b", "BIT(8)", "b'101'", "5"},
	{"s", "VARCHAR(20)", "'Café au lait'", "Café au lait"},
	{"x", "VARBINARY(20)", "_binary'abc'", "abc"},
	{"D", "DATE", "DATE'2020-02-28'", "2020-02-28"},
	{"t", "DATETIME", "TIMESTAMP'2020-02-28 09:30:00'", "2020-02-28 09:30:00"},
	{"h", "TIME", "TIME'10:30:00'", "10:30:00"},
	{"e", "ENUM('low','high')", "'high'", "high"},
	{"z", "SET('a','b')", "'a,b'", "a,b"},
	{"j", "JSON", `CAST('{"a": 1, "b": [1, 2]}' AS JSON)`, `{"a": 1, "b": [1, 2]}`},
}

// Arguments has another value of every class. Each differs from its peer so that a wrong type or collation changes a result: 100
// is less than 40 as text, and 0.30 - 0.10 is not 0.20 as DOUBLE.
var Arguments = []Value{
	{"i", "INT", "100", "100"},
	{"u", "BIGINT UNSIGNED", "9007199254740995", "9007199254740995"},
	{"n", "TINYINT", "3", "3"},
	{"r", "FLOAT", "19.99e0", "19.99"},
	{"d", "DECIMAL(8,3)", "1.645", "1.645"},
	{"y", "YEAR", "2021", "2021"},
	{"b", "BIT(8)", "b'11'", "3"},
	{"s", "VARCHAR(20)", "'CAFE AU LAIT'", "CAFE AU LAIT"},
	{"x", "VARBINARY(20)", "_binary'ABC'", "ABC"},
	{"D", "DATE", "DATE'2020-03-01'", "2020-3-1"},
	{"t", "DATETIME", "TIMESTAMP'2020-02-28 10:00:00'", "2020-02-28T10:00:00"},
	{"h", "TIME", "TIME'09:00:00'", "9:00:00"},
	{"e", "ENUM('low','high')", "'low'", "low"},
	{"z", "SET('a','b')", "'b'", "b"},
	{"j", "JSON", `CAST('{"a": "X"}' AS JSON)`, `{"a": "X"}`},
}

// ValuesTable returns the statements that create a table with a row of values.
func ValuesTable(name string, values []Value) []string {
	var definitions, literals []string
	for _, v := range values {
		definitions, literals = append(definitions, v.Column()+" "+v.Type), append(literals, v.Literal)
	}
	return []string{
		"CREATE TABLE " + name + " (" + strings.Join(definitions, ", ") + ")",
		"INSERT INTO " + name + " VALUES (" + strings.Join(literals, ", ") + ")",
	}
}

// CallTemplates are those of Calls in addition to Templates: aggregate and window functions, and mixes of temporal types.
var CallTemplates = family("", `COUNT({a}); COUNT(DISTINCT {A}); SUM({A}); SUM({N}); AVG({A}); AVG({N}); MIN({a}); MAX({A});
	MAX({s}); BIT_OR({A}); BIT_XOR({i});
	VAR_POP({A}); GROUP_CONCAT({a}); GROUP_CONCAT({N}); GROUP_CONCAT({s}); GROUP_CONCAT({A}, {A});
	GROUP_CONCAT(DISTINCT {A}); JSON_ARRAYAGG({a}); JSON_OBJECTAGG({s}, {A}); SUM({N}) OVER (); MAX({A}) OVER ();
	FIRST_VALUE({a}) OVER (); LAST_VALUE({s}) OVER (); NTH_VALUE({A}, 1) OVER (); LAG({A}, 1, {A}) OVER (); LEAD({s}, 1, {s}) OVER ();
	TIMEDIFF({t}, {D}); TIMEDIFF({D}, {D}); NULLIF({T}, {T}); {h} < {t}; {t} >= {h}; ADDTIME({T}, {T})`)

// Call is an expression with one open argument. The others are columns of Peers.
type Call struct {
	Before, After string
	Argument      Value
}

// With returns the expression with the given argument.
func (c Call) With(argument string) string { return c.Before + argument + c.After }

// Calls returns one call for each argument of each template. Where a template allows several classes, they are drawn; half of the
// time all arguments then get the same one, as they usually have in applications.
func (g *Generator) Calls(list []Template) (out []Call) {
	for _, tm := range list {
		text := columnName.ReplaceAllString(tm.Text, "{n}")
		for _, at := range placeholder.FindAllStringIndex(text, -1) {
			group := text[at[0]+1 : at[0]+2]
			class, alike := g.classOf(group), g.r.IntN(2) == 0
			fill := func(part string) string {
				return placeholder.ReplaceAllStringFunc(part, func(p string) string {
					if alike && strings.Contains(classGroups[p[1:2]], class) {
						return "peers." + valueOf(Peers, class).Column()
					}
					return "peers." + valueOf(Peers, g.classOf(p[1:2])).Column()
				})
			}
			out = append(out, Call{fill(text[:at[0]]), fill(text[at[1]:]), valueOf(Arguments, class)})
		}
	}
	return out
}

func valueOf(list []Value, class string) Value { return list[strings.Index(allClasses, class)] }
