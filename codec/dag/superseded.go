package dag

import (
	"bytes"
	"encoding/binary"
	"reflect"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/value"
)

// This file serves the rolling upgrade from release 0.8.0. Release 0.10.0 deletes it.
//
// To processes of 0.8.0, the ID value.Current0900 means the rules of value.Superseded0900, and they know no other. Until the
// finalization, gateways therefore use only those rules, and write requests as 0.8.0 does. A request shows by its flags what it
// means, so stores need not agree with gateways on the moment of the finalization.

// FlagCurrentCollations cancels the effect of FlagMySQLErrors on Supersedes. All gateways set the latter.
const FlagCurrentCollations = 1 << 29

// GatewayFlags returns the flags that all statements of a gateway have.
func GatewayFlags(finalized bool) uint64 {
	if finalized {
		return FlagMySQLErrors | FlagCurrentCollations
	}
	return FlagMySQLErrors
}

// Supersedes reports whether utf8mb4_0900_ai_ci has the superseded rules under the flags of a request or statement.
func Supersedes(flags uint64) bool {
	return flags&(FlagMySQLErrors|FlagCurrentCollations) == FlagMySQLErrors
}

// ForStores returns the data to send for plan, whose encoding is data. finalized says whether all stores know both collations.
func ForStores(plan *tipb.DAGRequest, data []byte, finalized bool) ([]byte, error) {
	if plan.Flags&FlagCurrentCollations != 0 ||
		!mayHave(data, value.Superseded0900) && (!finalized || !mayHave(data, value.Current0900)) {
		return data, nil
	}
	own := new(tipb.DAGRequest) // plan shares its types
	if err := own.Unmarshal(data); err != nil {
		return nil, err
	}
	if !finalized {
		replaceCollation(reflect.ValueOf(own), value.Superseded0900, value.Current0900)
	} else if Supersedes(own.Flags) {
		own.Flags |= FlagCurrentCollations // the statement began before the finalization, but may read tables from after it
	}
	return own.Marshal()
}

// ResolveCollations gives a request with these flags, or an executor of it, the IDs of the collations that its sender means.
// message has been decoded from data.
func ResolveCollations(message any, data []byte, flags uint64) {
	if Supersedes(flags) && mayHave(data, value.Current0900) {
		replaceCollation(reflect.ValueOf(message), value.Current0900, value.Superseded0900)
	}
}

// encodedID returns the encoding of a collation's ID in a message. All negative IDs have the same length.
func encodedID(id int32) []byte { return binary.AppendUvarint(nil, uint64(id)) }

func mayHave(data []byte, id int32) bool {
	var buf [binary.MaxVarintLen64]byte
	return bytes.Contains(data, binary.AppendUvarint(buf[:0], uint64(id)))
}

// replaceCollation changes the types in a message.
func replaceCollation(v reflect.Value, from, to int32) {
	if v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Pointer {
		for i := range v.Len() {
			replaceCollation(v.Index(i), from, to)
		}
	}
	if v = reflect.Indirect(v); v.Kind() != reflect.Struct {
		return
	}
	switch m := v.Addr().Interface().(type) {
	case *tipb.FieldType:
		if m.Collate == from {
			m.Collate = to
		}
		return
	case *tipb.ColumnInfo:
		if m.Collation == from {
			m.Collation = to
		}
		return
	case *tipb.Expr:
		if len(m.Children) > 0 && mayHave(m.Val, from) { // the parameters of a percentile include a type
			m.Val = bytes.ReplaceAll(m.Val, encodedID(from), encodedID(to))
		}
	}
	for i := range v.NumField() {
		replaceCollation(v.Field(i), from, to)
	}
}
