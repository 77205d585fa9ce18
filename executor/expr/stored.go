package expr

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// StoredFuncs is implemented by a Session that has stored functions.
type StoredFuncs interface {
	// CallStored calls a stored function by its qualified name, and returns the result and its type.
	CallStored(name string, args []datum.Datum, types []*tipb.FieldType) (datum.Datum, *tipb.FieldType, error)
}

// storedCallRow calls the stored function that the first argument names. The call has the function's return type.
func storedCallRow(f *frame, i int) error {
	s, err := f.ctx.session(f.expr)
	if err != nil {
		return err
	}
	funcs, ok := s.(StoredFuncs)
	if !ok {
		return &UnsupportedError{What: "stored functions"}
	}
	out, ft, err := funcs.CallStored(string(f.a[0].str(i)), f.datumArgs(i), slices.Clone(f.args[1:]))
	if err != nil {
		return err
	}
	if want := f.expr.FieldType; ft.Tp != want.Tp || column.KindOf(ft) != f.out.kind {
		return value.Errorf(codeDefinitionChanged, "FUNCTION %s was redefined during the statement", f.a[0].str(i))
	}
	return f.out.setDatum(i, out)
}

// codeDefinitionChanged is ER_TABLE_DEF_CHANGED.
const codeDefinitionChanged = 1412
