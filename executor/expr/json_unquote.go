package expr

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// newUnquote builds JSON_UNQUOTE, with two fast paths by operator fusion:
//
//   - If the argument is a cast of JSON to a string without a length limit, a JSON string is copied directly instead of being
//     quoted and unquoted again.
//   - If that JSON value is in turn JSON_EXTRACT with one constant path without wildcards, as in column->>'$.path', the value is
//     read in place from the document.
func newUnquote(s *callSite) (node, error) {
	cast := callOf(s.args[0], tipb.ScalarFuncSig_CastJsonAsString)
	if cast == nil || hasLimit(cast.ft) {
		return s.rowCall(jsonUnquoteRow, s.args)
	}
	if extract := callOf(cast.nums[0], tipb.ScalarFuncSig_JsonExtractSig); extract != nil {
		if path := constantPath(extract.nums[1:]); path != nil && !path.HasWildcard() {
			return s.rowCall(unquoteAtPath(path), extract.nums[:1])
		}
	}
	return s.rowCall(unquoteDocRow, cast.nums)
}

// callOf returns n as a callNode if it calls the function sig, and otherwise nil.
func callOf(n node, sig tipb.ScalarFuncSig) *callNode {
	if c, ok := n.(*callNode); ok && c.expr.Sig == sig {
		return c
	}
	return nil
}

// hasLimit reports whether a cast to the string type ft truncates or pads to its length.
func hasLimit(ft *tipb.FieldType) bool {
	return ft.Flen >= 0 && (ft.Tp == column.TypeString || ft.Tp == column.TypeVarString || ft.Tp == column.TypeVarchar)
}

func unquoteDocRow(f *frame, i int) error {
	out, err := value.UnquoteJSON(f.out.data, f.a[0].str(i))
	return f.putFound(i, out, true, err)
}

func unquoteAtPath(path *value.JSONPath) rowFn {
	return func(f *frame, i int) error {
		out, ok, err := value.UnquoteJSONAt(f.out.data, f.a[0].str(i), path)
		return f.putFound(i, out, ok, err)
	}
}
