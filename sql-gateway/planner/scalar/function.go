package scalar

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// fnDef describes a SQL function by the signature it becomes.
type fnDef struct {
	// args has one letter per argument, the class it is converted to: i, r, d, s, t (time), p (a time that may lack its day or month),
	// u (TIME), j, g (a geometry), b (a condition), x (as it is); after
	// '?' arguments may be missing, the letter before '*' stands any number of times, also none.
	args string
	make func(b *Builder, name string, a []*Expr) (*Expr, error)
}

// arity is the least and greatest number of arguments; greatest is -1 for any.
func (d fnDef) arity() (least, most int) {
	optional := false
	for i := 0; i < len(d.args); i++ {
		switch d.args[i] {
		case '?':
			optional = true
		case '*':
			if !optional {
				least--
			}
			return least, -1
		default:
			most++
			if !optional {
				least++
			}
		}
	}
	return least, most
}

// letter returns the letter of the argument at a position. The last one also stands for all later positions.
func (d fnDef) letter(position int) (l byte) {
	for i := 0; i < len(d.args) && position >= 0; i++ {
		if c := d.args[i]; c != '?' && c != '*' {
			l, position = c, position-1
		}
	}
	return l
}

var letterClass = map[byte]EvalType{
	'i': EvalInt, 'r': EvalReal, 'd': EvalDecimal, 's': EvalString, 'g': EvalString, 't': EvalTime, 'u': EvalDuration, 'j': EvalJSON,
}

// missing are the functions of MySQL 8 that there are not, besides those that begin with ST_ or MBR.
var missing = map[string]bool{
	"icu_version": true, "roles_graphml": true,
	"wait_for_executed_gtid_set": true,
	"source_pos_wait":            true, "master_pos_wait": true, "sm3": true, "translate": true,
}

func isMissing(name string) bool {
	return missing[name] || strings.HasPrefix(name, "st_") || strings.HasPrefix(name, "mbr")
}

// IsBuiltin reports whether a call of name with n arguments is that of a built-in function, which hides a stored one.
// Spatial functions do not hide WebAssembly functions, which release 0.5.0 has let have their names.
func IsBuiltin(name string, n int) bool {
	_, isInfo := sessionInfo[name]
	_, isCall := sessionCalls[name]
	_, ok := functions[name]
	return ok && !isSpatialFunction(name) || isInfo && n == 0 || isCall || slices.Contains(clockFunctions, name)
}

// IsBuiltinName reports whether some call of name is that of a built-in function, here or in MySQL.
func IsBuiltinName(name string) bool {
	return IsBuiltin(name, 0) || isSpatialFunction(name) || isMissing(name)
}

// clockFunctions are the remaining functions that Builder.Session builds.
var clockFunctions = []string{
	ast.Now, ast.CurrentTimestamp, ast.LocalTime, ast.LocalTimestamp, ast.Sysdate, ast.Curdate, ast.CurrentDate, ast.Curtime,
	ast.CurrentTime, ast.UTCTimestamp, ast.UTCDate, ast.UTCTime, ast.TiDBBoundedStaleness,
}

// Function makes a call of a SQL function by name.
func (b *Builder) Function(name string, args []*Expr) (*Expr, error) {
	d, ok := functions[name]
	if !ok {
		if isMissing(name) {
			return nil, sqlerr.NotSupported("%s()", strings.ToUpper(name))
		}
		db := b.Ctx.DB
		if db != "" {
			db += "."
		}
		return nil, sqlerr.New(mysql.ErrSpDoesNotExist, "FUNCTION", db+name)
	}
	if least, most := d.arity(); len(args) < least || most >= 0 && len(args) > most {
		return nil, sqlerr.New(mysql.ErrWrongParamcountToNativeFct, name)
	}
	if name != ast.Elt {
		return b.convertAndMake(d, name, args)
	}
	results := make([]int, len(args)-1)
	for i := range results {
		results[i] = i + 1
	}
	return b.choice(args, results, func(args []*Expr) (*Expr, error) { return b.convertAndMake(d, name, args) })
}

// convertAndMake converts the arguments as d says, and makes the call.
func (b *Builder) convertAndMake(d fnDef, name string, args []*Expr) (*Expr, error) {
	args = append([]*Expr(nil), args...)
	for i := range args {
		l := d.letter(i)
		if l == 'p' {
			var err error
			if args[i], err = b.AsPartialDate(args[i]); err != nil {
				return nil, err
			}
		}
		if l == 'b' {
			var err error
			if args[i], err = b.NumericTruth(args[i]); err != nil {
				return nil, err
			}
		}
		if name == ast.TimeToSec {
			args[i] = b.MarkerAsDate(args[i])
		} else if l == 'u' && i == 0 {
			args[i] = b.MarkerAsClock(args[i])
		}
		if l == 's' && !strings.HasPrefix(name, "json_") && !(i == 0 && keepsBytes(name, args[0])) {
			var err error
			if args[i], err = b.AsText(args[i]); err != nil {
				return nil, err
			}
		}
		if et, ok := letterClass[l]; ok {
			var err error
			if args[i], err = b.As(args[i], et); err != nil {
				return nil, err
			}
		}
		if byteDependentFuncs[name] {
			var err error
			if args[i], err = b.Bytes(args[i]); err != nil {
				return nil, err
			}
		}
	}
	if commonCharsetFuncs[name] {
		unify := b.OneCharset
		if editingFuncs[name] && !b.Frozen {
			unify = b.charsetOfFirst
		}
		if err := unify(args); err != nil {
			return nil, err
		}
	}
	return d.make(b, name, args)
}

// FromBytes makes text of a binary string or BIT, NULL where the bytes are no text; other values it leaves alone.
func (b *Builder) FromBytes(e *Expr, like *tipb.FieldType) (*Expr, error) {
	if !IsBinaryString(e.Type) && e.Type.Tp != column.TypeBit || e.IsNull() {
		return e, nil
	}
	s, err := b.As(e, EvalString)
	if err != nil {
		return nil, err
	}
	return b.Call(tipb.ScalarFuncSig_FromBinary, "from_binary", StringType(DisplayLen(s.Type), like), s)
}
