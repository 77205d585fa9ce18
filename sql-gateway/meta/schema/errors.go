package schema

import (
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/spelling"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// NewError makes MySQL's error of a code with its own text. All errors that a user caused are *mysql.SQLError.
func NewError(code uint16, args ...any) error { return mysql.NewErr(code, args...) }

// NotSupported is error 1235.
func NotSupported(format string, args ...any) error {
	return sqlerr.Errorf(mysql.ErrNotSupportedYet, "%s", sqlerr.NotSupported(format, args...))
}

func errNoDatabase(name string) error { return NewError(mysql.ErrBadDB, name) }

// NoSuchTable is error 1146.
func NoSuchTable(db, name string) error { return NewError(mysql.ErrNoSuchTable, db, name) }

// suggestAmong bounds the tables among which the one is looked for that was meant.
const suggestAmong = 1000

// noSuchTable is error 1146, with the table that was meant if one has a similar name.
func (s *Snapshot) noSuchTable(d *database, name string) error {
	e := mysql.NewErr(mysql.ErrNoSuchTable, d.Name, name)
	if d.tables.Len() <= suggestAmong {
		names := make([]string, 0, d.tables.Len())
		for t := range s.shown(d.tables.Values()) {
			names = append(names, t.Name)
		}
		slices.Sort(names)
		e.Message += spelling.DidYouMean(name, names)
	}
	return e
}

// errNothingVisible is MySQL's ER_TABLE_WITH_NO_VISIBLE_COLUMNS.
func errNothingVisible() error {
	return sqlerr.Errorf(4028, "A table must have at least one visible column.")
}

// errPrimaryInvisible is MySQL's ER_PK_INDEX_CANT_BE_INVISIBLE.
func errPrimaryInvisible() error {
	return sqlerr.Errorf(3522, "A primary key index cannot be invisible")
}

// Warning is what a DDL statement did not do, or did otherwise than told.
type Warning struct {
	Note    bool
	Code    uint16
	Message string
}

// NoteOf makes a note of an error that does not end the statement.
func NoteOf(err error) Warning {
	var e *mysql.SQLError
	if errors.As(err, &e) {
		return Warning{Note: true, Code: e.Code, Message: e.Message}
	}
	return Warning{Note: true, Code: mysql.ErrUnknown, Message: err.Error()}
}

// Warnf makes a warning with a text of its own.
func Warnf(code uint16, format string, args ...any) Warning {
	return Warning{Code: code, Message: fmt.Sprintf(format, args...)}
}
