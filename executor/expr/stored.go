package expr

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
)

// StoredFuncs is implemented by a Session that has stored functions.
type StoredFuncs interface {
	// CallStored calls a stored function by its qualified name, and returns the result and its type.
	CallStored(name string, args []datum.Datum, types []*tipb.FieldType) (datum.Datum, *tipb.FieldType, error)
}

// storedCallRow calls the stored function that the first argument names. It returns the result as text, or as a number for an ENUM
// or SET.
func storedCallRow(f *frame, i int) error {
	s, err := f.ctx.session(f.expr)
	if err != nil {
		return err
	}
	funcs, ok := s.(StoredFuncs)
	if !ok {
		return &UnsupportedError{What: "stored functions"}
	}
	args, types := make([]datum.Datum, len(f.a)-1), make([]*tipb.FieldType, len(f.a)-1)
	for k := range args {
		args[k], types[k] = datumAt(f.a[k+1], f.args[k+1], i), f.args[k+1]
	}
	out, ft, err := funcs.CallStored(string(f.a[0].str(i)), args, types)
	switch {
	case err != nil:
		return err
	case out.IsNull():
		return f.setNull(i)
	case isEnum(f.expr.FieldType):
		return f.setInt(i, int(out.Uint64()))
	}
	f.out.data = out.AppendText(f.out.data, ft)
	f.out.end(i)
	return nil
}
