package expr

import (
	"strings"
	"sync"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// function describes how a signature is evaluated: by build if it is set, else by row or by bind.
// See the package comment.
type function struct {
	// spec has one letter per argument, then ':' and the result's: i integer, r real, d decimal, s string, t time,
	// u duration, j JSON, v TiDB's vector, f the elements of either kind of vector, x anything. '*' after the last argument repeats
	// it any number of times (also zero); letters after '?' are optional.
	spec  string
	row   rowFn
	bind  func(f *frame) (kernel, error)
	build func(call *callSite) (node, error)

	nulls    bool // sees rows where arguments are NULL
	total    bool // neither fails nor warns whatever the bits: may be run on any row
	volatile bool // not to be folded
	cheap    bool // its kernel takes less time than a look-up in a memo
}

// functions is one family's table.
type functions map[tipb.ScalarFuncSig]function

// addNamed registers a signature by its name. It panics if the protocol has no such name, which fails every test of the package.
func addNamed(out functions, name string, fn function) {
	sig, ok := tipb.ScalarFuncSig_value[name]
	if !ok {
		panic("expr: no signature is named " + name)
	}
	out[tipb.ScalarFuncSig(sig)] = fn
}

// sigTypes maps the names that types have in tipb's signatures, such as LTInt and IntIsNull, to their letters in a spec.
var sigTypes = map[string]string{"Int": "i", "Real": "r", "Decimal": "d", "String": "s", "Time": "t", "Duration": "u", "Json": "j"}

// families are the tables of all functions; no signature is in two of them.
func families() []functions {
	return []functions{
		compareFunctions(), inFunctions(), arithFunctions(), logicFunctions(), controlFunctions(), mathFunctions(),
		castFromNumbers(), castFromStrings(), castFromTimes(), castJSON(),
		stringFunctions(), searchFunctions(), likeFunctions(), regexpFunctions(), reportFunctions(),
		timeFunctions(), dateAddFunctions(), timeAddFunctions(), timeMakers(), extremeFunctions(),
		jsonFunctions(), vectorFunctions(), cryptoFunctions(), miscFunctions(), randomFunctions(),
		sessionFunctions(), extensionFunctions(), assignFunctions(), vectorTypeFunctions(), spatialSignatures(),
	}
}

// registry maps every known signature to its function.
var registry = sync.OnceValue(func() map[tipb.ScalarFuncSig]*function {
	out := map[tipb.ScalarFuncSig]*function{}
	for _, family := range families() {
		for sig, f := range family {
			out[sig] = &f
		}
	}
	return out
})

// etype is the way a value is computed with, as a letter of function.spec.
type etype byte

const (
	etInt      etype = 'i'
	etReal     etype = 'r'
	etDecimal  etype = 'd'
	etString   etype = 's'
	etTime     etype = 't'
	etDuration etype = 'u'
	etJSON     etype = 'j'
	etVector   etype = 'v'
	etFloats   etype = 'f' // of an argument only
	etAny      etype = 'x' // of an argument that the function itself looks at
)

// etypes has the name of each type in error messages, and the field type of its NULL.
var etypes = map[etype]struct {
	name string
	null *tipb.FieldType
}{
	etInt:      {"an integer", &tipb.FieldType{Tp: column.TypeLongLong, Flen: 20}},
	etReal:     {"a floating-point number", &tipb.FieldType{Tp: column.TypeDouble, Flen: -1, Decimal: -1}},
	etDecimal:  {"a decimal", &tipb.FieldType{Tp: column.TypeDecimal, Flen: 1}},
	etString:   {"a string", &tipb.FieldType{Tp: column.TypeVarString, Collate: -63}},
	etTime:     {"a date or datetime", &tipb.FieldType{Tp: column.TypeDatetime}},
	etDuration: {"a time", &tipb.FieldType{Tp: column.TypeDuration}},
	etJSON:     {"JSON", &tipb.FieldType{Tp: column.TypeJSON}},
	etVector:   {"a vector", &tipb.FieldType{Tp: column.TypeVector}},
	etFloats:   {"a vector", column.VectorType(0)},
}

// letter is the type of argument k of a call that the spec accepts.
func (f *function) letter(k int) etype {
	args, _, _ := strings.Cut(f.spec, ":")
	must, may, _ := strings.Cut(strings.TrimSuffix(args, "*"), "?")
	letters := must + may
	return etype(letters[min(k, len(letters)-1)])
}

func (f *function) result() etype { return etype(f.spec[len(f.spec)-1]) }

// accepts reports whether the spec admits n arguments.
func (f *function) accepts(n int) bool {
	args, _, _ := strings.Cut(f.spec, ":")
	if letters, repeats := strings.CutSuffix(args, "*"); repeats { // "ss*" is one s and then any number more
		return n >= len(letters)-1
	}
	must, may, _ := strings.Cut(args, "?")
	return n >= len(must) && n <= len(must)+len(may)
}
