// Package guest is for writing Scree's WebAssembly functions in Go. A main package registers its functions in init, and is built
// with
//
//	GOOS=wasip1 GOARCH=wasm go build -buildmode=c-shared -o functions.wasm
//
// Functions must be deterministic and keep nothing between calls. See docs/guides/plugins.md and the package example.
package guest

import (
	"errors"
	"slices"
	"strings"
)

// Signature is the name and the types of a function. CREATE FUNCTION fails unless it declares the same.
type Signature struct {
	Name    string
	Params  []Type
	Returns Type
	// HandlesNulls makes NULL arguments the function's business. Without it, the function does not see rows with a NULL
	// argument, and the result of a scalar function is NULL there.
	HandlesNulls bool
}

// Operations of the ABI.
const (
	opScalar = 1
	opUpdate = 2
	opMerge  = 3
	opFinal  = 4
)

// handler performs an operation for one function.
type handler func(op uint32, columns []Column, out *Result) error

var handlers = map[string]handler{}

func register(name string, h handler) {
	name = strings.ToLower(name)
	if handlers[name] != nil {
		panic("guest: function " + name + " is registered twice")
	}
	handlers[name] = h
}

// dispatch fills out, which has been reset to the type and rows that the host expects.
func dispatch(op uint32, name []byte, columns []Column, out *Result) error {
	h := handlers[string(name)]
	if h == nil {
		return errors.New("the module has no function " + string(name))
	}
	if err := h(op, columns, out); err != nil {
		return err
	}
	if out.typ.hasOffsets() {
		out.skipTo(out.rows)
	}
	return nil
}

func (s *Signature) accepts(args []Column) bool {
	return slices.EqualFunc(s.Params, args, func(t Type, c Column) bool { return t == c.typ })
}

func (s *Signature) mismatch(kind string) error {
	names := make([]string, len(s.Params))
	for i, t := range s.Params {
		names[i] = t.String()
	}
	declaration := kind + " " + s.Name + "(" + strings.Join(names, ", ") + ") RETURNS " + s.Returns.String()
	return errors.New("the module declares " + declaration)
}

// RegisterScalar adds a scalar function. call computes all rows of out from those of args. An error fails the statement.
func RegisterScalar(s Signature, call func(args []Column, out *Result) error) {
	var skipper nullSkipper
	register(s.Name, func(op uint32, args []Column, out *Result) error {
		if op != opScalar || !s.accepts(args) || out.typ != s.Returns {
			return s.mismatch("FUNCTION")
		}
		if s.HandlesNulls {
			return call(args, out)
		}
		return skipper.run(call, args, out)
	})
}

// State is the state of an aggregate function for one group. It must be a pointer to a type whose zero value is the state of no
// rows. The result must not depend on the order of the rows, or on how they are divided among states.
type State[S any] interface {
	*S
	// Update adds a row.
	Update(args []Column, row int) error
	// Merge adds the rows of another state, in the form that Append gave it.
	Merge(encoded []byte) error
	// Append appends the encoded state to buffer.
	Append(buffer []byte) []byte
	// Final sets a row of out to the result.
	Final(out *Result, row int) error
}

// RegisterAggregate adds an aggregate function whose state has type S. The result of a group without rows is NULL.
func RegisterAggregate[S any, P State[S]](s Signature) {
	a := &aggregate[S, P]{Signature: s}
	register(s.Name, func(op uint32, columns []Column, out *Result) error {
		switch {
		case op == opUpdate && s.accepts(columns[2:]) || op == opMerge:
			return a.add(op, columns, out)
		case op == opFinal && out.typ == s.Returns:
			return a.final(&columns[0], out)
		}
		return s.mismatch("AGGREGATE FUNCTION")
	})
}

type aggregate[S any, P State[S]] struct {
	Signature
	states  []S
	hasRows []bool
	buffer  []byte
}

func (a *aggregate[S, P]) decode(encoded *Column) error {
	a.states, a.hasRows = append(a.states[:0], make([]S, encoded.rows)...), a.hasRows[:0]
	for i := range a.states {
		if a.hasRows = append(a.hasRows, !encoded.IsNull(i)); a.hasRows[i] {
			if err := P(&a.states[i]).Merge(encoded.Bytes(i)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (a *aggregate[S, P]) add(op uint32, columns []Column, out *Result) error {
	if err := a.decode(&columns[0]); err != nil {
		return err
	}
	args, skipsNulls := columns[2:], op == opMerge || !a.HandlesNulls
	skipsNulls = skipsNulls && slices.ContainsFunc(args, func(c Column) bool { return c.validity != nil })
	for row, group := range columns[1].Int64s() {
		if skipsNulls && anyNull(args, row) {
			continue
		}
		var err error
		if a.hasRows[group] = true; op == opMerge {
			err = P(&a.states[group]).Merge(args[0].Bytes(row))
		} else {
			err = P(&a.states[group]).Update(args, row)
		}
		if err != nil {
			return err
		}
	}
	for i := range a.states {
		if !a.hasRows[i] {
			out.SetNull(i)
			continue
		}
		a.buffer = P(&a.states[i]).Append(a.buffer[:0])
		out.SetBytes(i, a.buffer)
	}
	return nil
}

func anyNull(args []Column, row int) bool {
	for i := range args {
		if args[i].IsNull(row) {
			return true
		}
	}
	return false
}

func (a *aggregate[S, P]) final(encoded *Column, out *Result) error {
	if err := a.decode(encoded); err != nil {
		return err
	}
	for i := range a.states {
		if err := P(&a.states[i]).Final(out, i); err != nil {
			return err
		}
	}
	return nil
}
