package dml

import (
	"errors"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
)

// errorf makes the error of a code with MySQL's own text for it.
func errorf(code uint16, args ...any) *value.Error { return convert.NewError(code, args...) }

func notSupported(what string) error {
	return value.Errorf(value.CodeNotSupported, "This version of Scree doesn't yet support '%s'", what)
}

// errCorruptEntry is an index entry that leads to no row.
var errCorruptEntry = errors.New("index entry without a row")
