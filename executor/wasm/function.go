package wasm

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// CodeFailed is the error code of a function that traps, returns an error or cannot be loaded: MySQL's ER_UDF_ERROR.
const CodeFailed = 3200

const (
	// callBytes is the size of string arguments and states at which a batch is split into several calls.
	callBytes = 4 << 20
	// resultBytesMax bounds the strings that a function returns for one batch.
	resultBytesMax = 256 << 20
)

// Function describes a function of a module. DAG requests carry it as JSON.
type Function struct {
	// Name is "database.function". The module receives the part after the point, in lower case.
	Name      string            `json:"name"`
	Module    string            `json:"module"` // its digest
	Aggregate bool              `json:"aggregate,omitempty"`
	Params    []*tipb.FieldType `json:"params"`
	Returns   *tipb.FieldType   `json:"returns"`
}

// Catalog is the stored functions and modules of a cluster.
type Catalog interface {
	// Function returns nil if there is no WebAssembly function with the name.
	Function(ctx context.Context, db, name string) (*Function, error)
	// Module is a Source.
	Module(ctx context.Context, digest string) ([]byte, error)
}

// Marshal returns the form that ParseFunction reads.
func (f *Function) Marshal() ([]byte, error) { return json.Marshal(f) }

// ParseFunction decodes a function, and checks that its types are supported.
func ParseFunction(text []byte) (*Function, error) {
	f := new(Function)
	if err := json.Unmarshal(text, f); err != nil {
		return nil, fmt.Errorf("description of a WebAssembly function: %w", err)
	}
	if !Supports(f.Returns) || slices.ContainsFunc(f.Params, func(ft *tipb.FieldType) bool { return !Supports(ft) }) {
		return nil, fmt.Errorf("WebAssembly function %s has a type that is not supported", f.Name)
	}
	return f, nil
}

// Check loads the module and calls the function with no rows, so that the module can reject its name or types.
func (f *Function) Check(env *Env) error {
	c := newCaller(f, env)
	args := make([]arrow.Array, len(f.Params))
	for i, ft := range f.Params {
		args[i] = column.NewBuilder(ft, 0).Array()
	}
	if !f.Aggregate {
		return (&Scalar{c}).call(args, 0, 0, column.NewBuilder(f.Returns, 0))
	}
	a := &Aggregate{caller: c}
	if err := a.step(opUpdate, c.params, args, 0, 0); err != nil {
		return err
	}
	return a.finish(nil, column.NewBuilder(f.Returns, 0))
}

// caller is the common part of scalar and aggregate functions. One goroutine uses it at a time.
type caller struct {
	*Function
	env     *Env
	params  []sqlType
	result  sqlType
	request request
	scratch []vector // one for each argument
}

func newCaller(f *Function, env *Env) *caller {
	c := &caller{Function: f, env: env, result: newSQLType(f.Returns), scratch: make([]vector, max(len(f.Params), 1))}
	c.request.name = strings.ToLower(f.Name[strings.IndexByte(f.Name, '.')+1:])
	for _, ft := range f.Params {
		c.params = append(c.params, newSQLType(ft))
	}
	return c
}

// checkArguments verifies the types of the columns that will be passed.
func (c *caller) checkArguments(args []*tipb.FieldType) error {
	if len(args) != len(c.params) {
		return fmt.Errorf("WebAssembly function %s takes %d arguments, not %d", c.Name, len(c.params), len(args))
	}
	for i, ft := range args {
		if !c.params[i].accepts(ft) {
			return fmt.Errorf("argument %d of WebAssembly function %s has type %d, want %d", i+1, c.Name, ft.Tp, c.Params[i].Tp)
		}
	}
	return nil
}

// addArguments appends the rows [from, to) of args to the request.
func (c *caller) addArguments(types []sqlType, args []arrow.Array, from, to int) error {
	for i, a := range args {
		v, err := types[i].encode(a, from, to, &c.scratch[i])
		if err != nil {
			return c.valueError(fmt.Sprintf("Argument %d", i+1), err)
		}
		c.request.columns = append(c.request.columns, v)
	}
	return nil
}

// send runs the request, and passes its result to receive, which must copy what it keeps.
func (c *caller) send(op operation, rows int, result *sqlType, receive func(*vector) error) error {
	if c.env == nil {
		return value.Errorf(value.CodeNotSupported, "WebAssembly function %s is not supported in this context", c.Name)
	}
	c.request.op, c.request.result = op, vector{typ: result.typ, scale: result.scale, rows: rows}
	err := c.env.withInstance(c.Module, func(in *instance) error {
		v, err := in.run(&c.request)
		if err != nil {
			return err
		}
		return receive(&v)
	})
	var coded *value.Error
	switch {
	case err == nil:
		return nil
	case c.env.Context.Err() != nil:
		return c.env.Context.Err()
	case errors.As(err, &coded):
		return coded
	}
	return value.Errorf(CodeFailed, "%s UDF failed; %v", c.Name, err)
}

func (c *caller) appendResult(v *vector, out *column.Builder) error {
	if len(out.Data)+len(v.data) > resultBytesMax {
		return value.Errorf(value.CodeMemoryQuota, "function %s returns more than %d bytes for one batch", c.Name, resultBytesMax)
	}
	if err := c.result.decode(v, out); err != nil {
		return c.valueError("The result", err)
	}
	return nil
}

var valueErrorCodes = map[error]uint16{
	errOutOfRange: value.CodeDataOutOfRangeCol, errTooLong: value.CodeDataTooLong,
	errInvalidText: value.CodeWrongValueForField, errInvalidDate: value.CodeTruncatedWrong,
}

func (c *caller) valueError(what string, cause error) error {
	return value.Errorf(valueErrorCodes[cause], "%s of function %s is %v", what, c.Name, cause)
}

// stringBytes returns the total length of the strings in the rows [from, to).
func stringBytes(args []arrow.Array, from, to int) (n int) {
	for _, a := range args {
		if texts, ok := a.(*array.Binary); ok {
			n += texts.ValueOffset(to-1) + texts.ValueLen(to-1) - texts.ValueOffset(from)
		}
	}
	return n
}

// callEnd returns the end of the rows of a call that begins at row from.
func callEnd(args []arrow.Array, from, rows int) int {
	n := min(rows-from, column.BatchSize)
	for n > 1 && stringBytes(args, from, from+n) > callBytes {
		n /= 2
	}
	return from + n
}

// Scalar calls a scalar function.
type Scalar struct{ *caller }

// NewScalar binds f to arguments of the given types. With a nil env, calls fail.
func NewScalar(f *Function, args []*tipb.FieldType, env *Env) (*Scalar, error) {
	if f.Aggregate {
		return nil, fmt.Errorf("WebAssembly function %s is an aggregate", f.Name)
	}
	s := &Scalar{newCaller(f, env)}
	return s, s.checkArguments(args)
}

// Call appends the results for the first rows rows of args to out, a builder of the result type.
func (s *Scalar) Call(args []arrow.Array, rows int, out *column.Builder) error {
	for from := 0; from < rows; {
		to := callEnd(args, from, rows)
		if err := s.call(args, from, to, out); err != nil {
			return err
		}
		from = to
	}
	return nil
}

func (s *Scalar) call(args []arrow.Array, from, to int, out *column.Builder) error {
	s.request.columns = s.request.columns[:0]
	if err := s.addArguments(s.params, args, from, to); err != nil {
		return err
	}
	return s.send(opScalar, to-from, &s.result, func(v *vector) error { return s.appendResult(v, out) })
}
