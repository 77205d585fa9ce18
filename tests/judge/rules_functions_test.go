package judge

import (
	"fmt"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	kernels "github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
	"github.com/scree-db/scree/tests/lib/sqlgen/corner"
)

// argumentsEntry is the digest of the inputs that package corner provides.
const argumentsEntry = "arguments"

// digestFunctions adds an entry for each function, and one for each template. The latter have the operators, and the arguments that
// only some functions take. No entry depends on another, so that new functions and templates only add entries.
func digestFunctions(t *testing.T, d digests) {
	rows, seed := cornerRows(t), rand.NewPCG(0, 0)
	g := corner.New(rand.New(seed))
	calls := func(text string) []string {
		seed.Seed(uint64(crc32.ChecksumIEEE([]byte(text))), 0)
		tm := corner.Template{Text: text}
		drawn := []string{g.Expression(tm, 0), g.Expression(tm, 0)}
		if costly.MatchString(text) {
			return drawn
		}
		matrix := g.TypeMatrix([]corner.Template{tm})
		for i := int(seed.Uint64() % matrixStep); i < len(matrix); i += matrixStep {
			drawn = append(drawn, matrix[i])
		}
		return drawn
	}
	add := func(name string, calls []string) {
		if !rows.allows(calls[0]) || !rows.allows(calls[1]) {
			return
		}
		var results []byte
		hasValue := false
		for _, call := range calls {
			var ok bool
			results, ok = rows.appendResults(results, call)
			hasValue = hasValue || ok
		}
		if hasValue {
			d.add(name, results)
		}
	}
	d.add(argumentsEntry, fmt.Append(nil, corner.NewTable().Statements(), calls("F({a}, {N}, {T}, {S}, {n})")))
	for _, tm := range slices.Concat(corner.Templates, corner.FurtherTemplates) {
		add(strings.Join(strings.Fields(tm.Text), " "), calls(tm.Text))
	}
	for _, name := range scalar.FunctionNames() {
		var calls []string
		for _, arguments := range commonArguments {
			calls = append(calls, name+"("+arguments+")")
		}
		add("function "+name, calls)
	}
}

// matrixStep thins out the classes of each argument. Most functions have several templates, which then get different ones.
const matrixStep = 2

// costly matches the templates that are too slow to get arguments of every class.
var costly = regexp.MustCompile(`COMPRESS\(|REPEAT\(.*,.*\d|POINT\(`)

// commonArguments are given to every function.
var commonArguments = func() []string {
	const (
		point   = "POINT(c_n1, c_n2)"
		line    = "LINESTRING(POINT(0, c_n1), POINT(3, 3), POINT(c_n2, 8))"
		ring    = "LINESTRING(POINT(-4, -4), POINT(c_n1, -4), POINT(c_n2, 5), POINT(-4, -4))"
		polygon = "POLYGON(" + ring + ")"
		vector  = "CONCAT('[', c_n1, ',', c_n2, ',0.5]')"
	)
	list := append([]string{""}, corner.ColumnNames()...)
	list = append(list, "CONCAT('::ffff:10.0.0.', c_n1)", "INET6_ATON(CONCAT('::10.0.0.', c_n1))", "CONCAT('10.0.0.', c_n1)",
		"CONCAT('3e11fa47-71ca-11e1-9e33-c80aa942956', c_n1)",
		"c_s1, c_s2", "c_gc, c_n1", "c_db, c_d2", "c_n1, c_n2", "c_dt, c_sd", "c_js, c_js",
		"c_js, '$[0]'", "c_js, '$.a', c_in", "c_s1, c_s2, c_n1", "c_s1, c_n1, c_n2", "c_n1, c_n2, c_d2",
		vector, "TO_VECTOR("+vector+")", vector+", '[1,2,3]'", "TO_VECTOR("+vector+"), TO_VECTOR('[1,2,3]'), 'COSINE'",
		ring, point+", POINT(1, 2)", point+", "+polygon, line+", "+polygon, "ST_SRID("+point+", 4326)")
	for _, shape := range []string{
		point, line, polygon, "MULTIPOINT(" + point + ", POINT(1, 2))", "MULTILINESTRING(" + line + ", " + ring + ")",
		"MULTIPOLYGON(" + polygon + ")", "GEOMCOLLECTION(" + point + ", " + line + ")",
	} {
		list = append(list, shape, shape+", c_n1", "ST_ASTEXT("+shape+")", "ST_ASBINARY("+shape+")")
	}
	return list
}()

// digestPartitions adds an entry for each method that hashes, with keys of every type that it takes.
func digestPartitions(t *testing.T, d digests) {
	rows := cornerRows(t)
	definition := strings.Replace(corner.NewTable().Statements()[0], " PRIMARY KEY", "", 1)
	for _, method := range []string{"HASH", "LINEAR HASH", "KEY", "LINEAR KEY"} {
		var results []byte
		for i, c := range rows.table.Columns {
			table, err := buildTable(t, fmt.Sprintf("%s PARTITION BY %s (%s) PARTITIONS 13", definition, method, c.Name))
			if err != nil {
				continue // the method does not take the type
			}
			for row := range rows.count {
				key, err := table.PartitionKey(nil, []datum.Datum{datum.FromColumn(rows.columns[i], row, c.Type)})
				require.NoError(t, err)
				results = append(results, byte(table.Locate(key)))
			}
		}
		require.NotEmpty(t, results, method)
		d.add("PARTITION BY "+method, results)
	}
}

// tableRows is a new table with rows, over which expressions are evaluated as those of its definition are. It needs no cluster.
type tableRows struct {
	t       *testing.T
	table   *schema.Table
	columns []arrow.Array
	count   int
}

func buildTable(t *testing.T, text string) (*schema.Table, error) {
	node, err := new(dialect.Parser).Parse(text)
	require.NoError(t, err)
	db := &schema.Database{Name: "test", Charset: "utf8mb4", Collate: "utf8mb4_0900_ai_ci"}
	table, _, err := schema.BuildTable(t.Context(), db, node.(*ast.CreateTableStmt), bind.ExprType)
	return table, err
}

// newRows creates a table, and takes the values of each column from cell.
func newRows(t *testing.T, definition string, count int, cell func(c *schema.Column, row int) datum.Datum) *tableRows {
	table, err := buildTable(t, definition)
	require.NoError(t, err)
	r := &tableRows{t: t, table: table, count: count}
	for _, c := range table.Columns {
		b := column.NewBuilder(c.Type, count)
		for row := range count {
			require.NoError(t, cell(c, row).AppendTo(b))
		}
		r.columns = append(r.columns, b.Detach())
	}
	return r
}

func cornerRows(t *testing.T) *tableRows {
	cells := corner.NewTable()
	return newRows(t, cells.Statements()[0], corner.Rows, func(c *schema.Column, row int) datum.Datum {
		if c.Offset == 0 {
			return datum.NewInt64(int64(row))
		}
		literal := cells[c.Offset-1][row]
		if literal == "NULL" {
			return datum.Datum{}
		}
		node, err := schema.ParseExpr(literal)
		require.NoError(t, err)
		if constant, ok := node.(ast.ValueExpr); ok && (literal[0] == '\'' || literal[0] == 'b' || strings.HasPrefix(literal, "0x")) {
			literal = constant.GetString()
			if bits, ok := constant.GetValue().(ast.BinaryLiteral); ok {
				literal = bits.ToString()
			}
		}
		if c.Type.Tp == column.TypeBit {
			var n uint64
			for _, b := range []byte(literal) {
				n = n<<8 | uint64(b)
			}
			return datum.NewUint64(n)
		}
		d, err := schema.ParseText(c.Type, literal)
		require.NoError(t, err, "%s: %s", c.Name, literal)
		return d
	})
}

// allows reports whether a generated column may use the functions of call. Its arguments need not be valid.
func (r *tableRows) allows(call string) bool {
	node, err := new(dialect.Parser).Parse("ALTER TABLE t ADD result LONGBLOB AS (" + call + ")")
	if err == nil {
		_, err = schema.Alter(r.t.Context(), r.table, node.(*ast.AlterTableStmt).Specs, bind.ExprType)
	}
	const disallowed, disallowedByName, variable = 3102, 3763, 3772
	return err == nil || !slices.Contains([]uint16{disallowed, disallowedByName, variable}, clienterr.Code(r.t.Context(), err))
}

// appendResults appends the type of call and its result for each row. ok is false if no row has a result. It appends nothing if
// call does not compile.
func (r *tableRows) appendResults(dst []byte, call string) (_ []byte, ok bool) {
	table, at := r.table.Clone(), len(r.table.Columns)
	table.Columns = append(table.Columns, &schema.Column{
		Name: "result", Offset: at, Type: r.table.Columns[0].Type, Generated: &schema.Generated{Expr: call, Collation: table.Collate},
	})
	exprs, err := bind.TableExprs(table)
	if err != nil {
		return dst, false
	}
	e := exprs.Generated[at]
	ft, approximate := e.Expr.FieldType, dependsOnCPU.MatchString(call)
	if column.IsGeometry(ft) {
		return r.appendResults(dst, "ST_ASGEOJSON("+call+", 9)") // see dependsOnCPU
	}
	batch := column.Batch{Rows: r.count}
	var types []*tipb.FieldType
	for _, i := range e.Reads {
		batch.Cols, types = append(batch.Cols, r.columns[i]), append(types, table.Columns[i].Type)
	}
	compiled, err := kernels.Compile(e.Expr, types, &kernels.Context{
		Flags: dag.FlagTruncateAsWarning | dag.FlagOverflowAsWarning | dag.FlagDivideByZeroAsWarning |
			dag.FlagMySQLErrors | dag.FlagCurrentCollations,
		Location: time.UTC, MaxAllowedPacket: 1 << 20, Warnings: new(kernels.Warnings),
	})
	if err != nil {
		return dst, false
	}
	dst = fmt.Append(dst, column.KindOf(ft), ft.Decimal, ft.Collate)
	results, err := compiled.Eval(batch)
	someFail := err != nil
	for row := range r.count {
		if someFail {
			batch.Sel = []int32{int32(row)}
			if results, err = compiled.Eval(batch); err != nil {
				dst = append(dst, "\nerror"...)
				continue
			}
		}
		switch d := datum.FromColumn(results, row, ft); {
		case d.IsNull():
			dst = append(dst, "\nNULL"...)
		case d.Kind() == datum.Float64:
			dst, ok = appendDouble(append(dst, "\n="...), d.Float64(), approximate), true
		default:
			dst, ok = d.AppendText(append(dst, "\n="...), ft), true
		}
	}
	return dst, ok
}

// dependsOnCPU matches the functions whose last digits may depend on whether a CPU fuses multiplication and addition.
var dependsOnCPU = regexp.MustCompile(`(?i)\b(st_|vec|distance|(sin|cos|tan|cot)\()`)

// appendDouble appends all digits of v, unless it is approximate or near the limits of its type, where EXP and POW are Go's.
func appendDouble(dst []byte, v float64, approximate bool) []byte {
	size := math.Abs(v)
	switch {
	case approximate && size < 1e-6, size < 1e-300 && size > 0:
		return append(dst, "tiny"...)
	case approximate, size > 1e300:
		return strconv.AppendFloat(dst, v, 'e', 4, 64)
	}
	return strconv.AppendUint(dst, math.Float64bits(v), 16)
}
