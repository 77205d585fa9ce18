package expr

import (
	"cmp"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// newExtract builds JSON_EXTRACT. If the document is parsed from text and the path is a constant list of member names, the two
// operators are fused: only the value at the path is converted.
func newExtract(s *callSite) (node, error) {
	doc := s.args[0]
	if d, ok := doc.(*dictionaryNode); ok { // the fused call is evaluated by dictionary in its place
		doc = d.node
	}
	cast := callOf(doc, tipb.ScalarFuncSig_CastStringAsJson)
	parses := cast != nil && cast.ft.Flag&column.FlagParseToJSON != 0
	if path := constantPath(s.args[1:]); parses && path != nil && path.IsMembersOnly() {
		return s.rowCall(extractFromText(path), cast.nums)
	}
	return s.rowCall(jsonExtractRow, s.args)
}

// constantPath returns the path if args is one constant that is a valid path, and otherwise nil.
func constantPath(args []node) *value.JSONPath {
	if len(args) != 1 {
		return nil
	}
	text, _ := constantText(args[0]) // the empty text is no path
	path, err := value.ParseJSONPath(text)
	if err != nil { // JSON_EXTRACT reports it for each row
		return nil
	}
	return path
}

func extractFromText(path *value.JSONPath) rowFn {
	return func(f *frame, i int) error {
		text := f.a[0].str(i)
		meter := parsingMeter(f.ctx, text)
		data, ok, err := value.AppendJSONTextAtWithin(f.out.data, text, path, meter.budget())
		if err = cmp.Or(meter.finish(), err); err != nil {
			return f.ctx.invalidArgument(err)
		}
		return f.putFound(i, data, ok, nil)
	}
}
