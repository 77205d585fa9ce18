package apply

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

func isString(c *schema.Column) bool {
	switch c.Type.Tp {
	case column.TypeVarchar, column.TypeVarString, column.TypeString,
		column.TypeTinyBlob, column.TypeBlob, column.TypeMedBlob, column.TypeLongBlob:
		return true
	}
	return false
}

func hasMembers(c *schema.Column) bool {
	return c.Type.Tp == column.TypeEnum || c.Type.Tp == column.TypeSet
}

// conversionRisks adds the known differences in converting the values of was to the type of c.
func (x *alteration) conversionRisks(was, c *schema.Column) {
	from, to, name := was.Type, c.Type, was.Reference()
	isNumber := column.EvalOf(from) <= column.EvalDecimal && !hasMembers(was)
	switch {
	case hasMembers(was) && !x.redefines(c) && !sameBytes(strings.Join(from.Elems, ""), from.Charset, to.Charset):
		x.add("", "has read the members of %s as %s without converting them", x.describe(was), to.Charset)
	case c.Generated != nil:
	case hasMembers(c) && (was.RepeatsMember() || c.RepeatsMember()) &&
		(from.Tp != to.Tp || from.Collate != to.Collate || !slices.Equal(from.Elems, to.Elems) || x.method != inPlace):
		x.add(name+" IS NOT NULL", "may have chosen others among the equal members of %s", x.describe(was))
	case isString(c) && (from.Tp == column.TypeFloat && !was.HasScale() ||
		mysql.HasZerofillFlag(uint(from.Flag)) && column.EvalOf(from) == column.EvalReal):
		x.add(name+" IS NOT NULL", "formats the numbers in %s in its own way", x.describe(was))
	case from.Tp == column.TypeString && isString(c) && (to.Tp != from.Tp || to.Charset == "binary") && from.Charset != "binary" &&
		mysql.SQLMode(x.st.SQLMode).HasPadCharToFullLengthMode():
		x.add(name+" IS NOT NULL", "has padded the values of %s under PAD_CHAR_TO_FULL_LENGTH", x.describe(was))
	case from.Tp == column.TypeString && to.Tp == from.Tp && to.Charset == "binary" && from.Charset != "binary" &&
		!strings.HasPrefix(from.Charset, "utf8") && !x.st.Source.MariaDB:
		x.add(fmt.Sprintf("CHAR_LENGTH(%s) < %d", name, from.Flen), "has padded the values of %s with spaces, not zeros", x.describe(was))
	case isString(c) && from.Tp == column.TypeJSON:
		x.add("CAST("+name+" AS CHAR) LIKE '%{%,%'", "has its own order of the members of the objects in %s", x.describe(was))
	case isNumber && hasMembers(c) && x.st.Source.MariaDB:
		x.add(name+" IS NOT NULL", "may have taken the numbers in %s for the positions of members", x.describe(was))
	case to.Tp == column.TypeTimestamp && from.Tp != column.TypeTimestamp && strings.Trim(x.st.TimeZone, "+-:0123456789") != "":
		x.add(fmt.Sprintf("%[2]s > 0 AND (UNIX_TIMESTAMP(%[1]s + INTERVAL 1 HOUR) - %[2]s > 3600 OR FROM_UNIXTIME(%[2]s) <> %[1]s)",
			name, "UNIX_TIMESTAMP("+name+")"),
			"has converted a time in %s that occurs twice or never in the time zone %s", x.describe(was), x.st.TimeZone)
	case c.HasScale() && from.Tp == to.Tp && (from.Flen != to.Flen || from.Decimal != to.Decimal) && x.method != byCopy:
		rounded := fmt.Sprintf("ROUND(%s + 0e0, %d)", name, to.Decimal)
		if to.Tp == column.TypeFloat {
			rounded = "CAST(" + rounded + " AS FLOAT)"
		}
		x.add(fmt.Sprintf("ABS(%[1]s) >= 1e%[2]d OR %[1]s + 0e0 <> %[3]s + 0e0", name, to.Flen-to.Decimal, rounded),
			"may have kept the digits in %s that the new type lacks", x.describe(was))
	}
}

// lenientRisks adds the values that do not fit the type of c, and that servers adapt in different ways outside strict mode.
func (x *alteration) lenientRisks(was, c *schema.Column) {
	if mysql.SQLMode(x.st.SQLMode).HasStrictMode() || c.Generated != nil {
		return
	}
	from, to, name := was.Type, c.Type, was.Reference()
	if to.Tp == column.TypeTimestamp && from.Tp == to.Tp && to.Flag&^from.Flag&column.FlagNotNull != 0 {
		x.add(name+" IS NULL", "may have replaced NULL in %s by the current time", x.describe(was))
	}
	if x.st.Source.MariaDB && to.Flag&^from.Flag&column.FlagNotNull != 0 &&
		(was.HasDefault && !was.DefaultNull || was.DefaultExpr != "" || was.DefaultGenerated != "") {
		x.add(name+" IS NULL", "may have replaced NULL in %s by the column's previous default", x.describe(was))
	}
	text, clock := "CONVERT("+name+" USING utf8mb4)", ":[0-9]{2}:[0-9]{2}([.][0-9]+)?"
	where := ""
	switch kind := column.EvalOf(to); {
	case from.Tp == to.Tp && !isString(c):
	case to.Tp == column.TypeYear && (column.EvalOf(from) != column.EvalInt || hasMembers(was)) && !isString(was),
		from.Tp == column.TypeJSON && !isString(c),
		kind == column.EvalDuration && column.EvalOf(from) <= column.EvalDecimal:
		where = name + " IS NOT NULL"
	case !isString(was):
	case kind == column.EvalTime:
		where = text + " NOT REGEXP '^([0-9]{4}-[0-9]{2}-[0-9]{2}( [0-9]{2}" + clock + ")?)?$'"
	case kind == column.EvalDuration:
		where = text + " NOT REGEXP '^(-?[0-9]+" + clock + ")?$'"
	case kind == column.EvalInt && !hasMembers(c) && x.st.Source.MariaDB:
		where = text + " REGEXP '^ *[-+]?([0-9]+[.eE]|[.][0-9])'"
	case isText(c) && from.Charset == "binary":
		where = fmt.Sprintf("NOT (CAST(CONVERT(%[1]s USING %[2]s) AS BINARY) <=> %[1]s)", name, to.Charset)
	case isText(c) && isLarge(was) && isLarge(c) && to.Tp != column.TypeLongBlob && (from.Tp != to.Tp || from.Charset != to.Charset):
		where = fmt.Sprintf("LENGTH(CONVERT(%s USING %s)) > %d", name, to.Charset, to.Flen)
	}
	if where != "" {
		x.add(where, "has converted values in %s outside strict mode, in its own way", x.describe(was))
	}
}

// typeFamily groups the types that are converted alike.
type typeFamily uint8

const (
	otherFamily typeFamily = iota
	integerFamily
	decimalFamily
	floatFamily
	bitFamily
	yearFamily
	dateFamily // DATE, DATETIME and TIMESTAMP
	timeFamily
	stringFamily
	enumFamily
	setFamily
	jsonFamily
)

func familyOf(c *schema.Column) typeFamily {
	switch {
	case isString(c):
		return stringFamily
	case integerBytes[c.Type.Tp] > 0:
		return integerFamily
	}
	return map[int32]typeFamily{
		column.TypeDecimal: decimalFamily, column.TypeFloat: floatFamily, column.TypeDouble: floatFamily, column.TypeBit: bitFamily,
		column.TypeYear: yearFamily, column.TypeDate: dateFamily, column.TypeDatetime: dateFamily, column.TypeTimestamp: dateFamily,
		column.TypeDuration: timeFamily, column.TypeEnum: enumFamily, column.TypeSet: setFamily, column.TypeJSON: jsonFamily,
	}[c.Type.Tp]
}

// knownConversions lists the other families that the values of a family are converted to alike, apart from the risks above.
var knownConversions = map[typeFamily][]typeFamily{
	integerFamily: {decimalFamily, floatFamily, stringFamily, bitFamily, yearFamily, enumFamily},
	decimalFamily: {integerFamily, floatFamily, stringFamily},
	floatFamily:   {integerFamily, decimalFamily, stringFamily},
	bitFamily:     {integerFamily},
	yearFamily:    {integerFamily},
	dateFamily:    {stringFamily},
	timeFamily:    {stringFamily},
	stringFamily:  {enumFamily, setFamily, jsonFamily},
	enumFamily:    {stringFamily, integerFamily},
	setFamily:     {stringFamily},
	jsonFamily:    {stringFamily},
}

// unknownConversionRisks adds the values whose conversion to the type of c is not known to have the same result everywhere.
func (x *alteration) unknownConversionRisks(was, c *schema.Column) {
	from, to := familyOf(was), familyOf(c)
	if c.Generated != nil || from == to || slices.Contains(knownConversions[from], to) {
		return
	}
	where := was.Reference() + " IS NOT NULL"
	if pattern := plainNotation(c); from == stringFamily && pattern != "" {
		where = "CONVERT(" + was.Reference() + " USING utf8mb4) NOT REGEXP '^(" + pattern + ")?$'"
	}
	x.add(where, "has converted values in %s to %s in its own way", x.describe(was), schema.TypeString(c.Type))
}

// isLarge reports whether a column is a TEXT or BLOB.
func isLarge(c *schema.Column) bool {
	return c.Type.Tp >= column.TypeTinyBlob && c.Type.Tp <= column.TypeBlob
}

// redefines reports whether the statement has a definition of the column c.
func (x *alteration) redefines(c *schema.Column) bool {
	return slices.ContainsFunc(x.node.Specs, func(s *ast.AlterTableSpec) bool {
		return slices.ContainsFunc(s.NewColumns, func(def *ast.ColumnDef) bool {
			return def.Tp != nil && strings.EqualFold(def.Name.Name.O, c.Name)
		})
	})
}

// sameBytes reports whether a text has the same encoding in two character sets.
func sameBytes(text, a, b string) bool {
	encode := func(name string) []byte {
		if set := charset.Find(name); set != nil {
			out, _ := set.AppendEncoded(nil, []byte(text))
			return out
		}
		return []byte(text)
	}
	return bytes.Equal(encode(a), encode(b))
}
