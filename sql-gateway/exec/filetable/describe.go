// Package filetable connects the table functions read_parquet, read_csv and read_json with package filescan.
//
//	describe.go  the table that the planner sees
//	scan.go      the leaf of a pushed plan, as a whole or in parts
//	store.go     the requests with which a gateway has the stores read such parts, and what a store checks before it does
package filetable

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/exec/serverfiles"
	"github.com/scree-db/scree/sql-gateway/files/filescan"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Finder describes the files of one statement. It looks at them once, however often the statement names them or is planned.
type Finder struct {
	Context context.Context
	Access  serverfiles.Access
	Memory  *executor.Memory
	Warn    func(message string)
	Typing  *filescan.Typing
	// Failed is set once Describe has returned an error, and Guessed once it has guessed columns from a sample.
	Failed, Guessed bool

	found map[string]*found // by the call
}

type found struct {
	*filescan.Table
	id  int64
	set *schema.FileSet
}

// Describe implements bind.Files.
func (f *Finder) Describe(function string, patterns []string, options []filescan.Option) (*schema.Table, error) {
	key := fmt.Sprintf("%s %q %q", function, patterns, options)
	if f.found[key] == nil {
		d, err := f.find(function, patterns, options)
		if err != nil {
			f.Failed = true
			return nil, err
		}
		if f.found == nil {
			f.found = map[string]*found{}
		}
		f.found[key] = d
	}
	return f.found[key].table(), nil
}

func (f *Finder) find(function string, patterns []string, options []filescan.Option) (*found, error) {
	format, ok := filescan.FormatOf(function)
	if !ok {
		return nil, sqlerr.NotSupported("%s", function)
	}
	access := accessOf(f.Access)
	access.Memory = f.Memory
	t, err := f.Typing.Describe(f.Context, access, format, patterns, options)
	if err != nil {
		return nil, clientError(function, location(patterns), err)
	}
	f.Guessed = f.Guessed || t.Guess
	for _, w := range t.Warnings {
		f.Warn(w)
	}
	set := &schema.FileSet{
		Function: function, Location: location(patterns), Count: len(t.Files), Remote: t.Remote(), Statistics: estimate(t),
		Description: t, HasCredentials: slices.ContainsFunc(patterns, objectstore.HasCredentials),
	}
	const word = 8 // a number, or the offset of a string with its share of buffers
	for i := range t.Columns {
		width := word
		if kind := column.KindOf(t.Columns[i].Field()); kind == column.Bytes || kind == column.Decimal128 || kind == column.Decimal256 {
			width += max(t.Columns[i].Width, word)
		}
		set.Widths = append(set.Widths, width)
	}
	set.Widths = append(set.Widths, word)                                // the constant
	return &found{Table: t, id: -1 - int64(len(f.found)), set: set}, nil // no stored table has a negative ID
}

// table returns a new table, which the binder may change. The ID of a column is its position from 1.
func (d *found) table() *schema.Table {
	t := &schema.Table{ID: d.id, Files: d.set}
	for i := range d.Columns {
		c := &d.Columns[i]
		own := &schema.Column{ID: int64(i) + 1, Offset: i, Name: c.Name, Type: new(*c.Field()), Invisible: c.Hidden}
		t.Columns = append(t.Columns, own)
	}
	n := len(t.Columns)
	t.Columns = append(t.Columns, &schema.Column{ID: constantID, Offset: n, Name: "_row", Type: constantType(), Hidden: true})
	return t
}

// constantID is the ID of the column that is 0 in all rows; see schema.FileSet.
const constantID = 0

func constantType() *tipb.FieldType {
	return &tipb.FieldType{Tp: column.TypeLongLong, Flen: 1, Flag: column.FlagNotNull, Charset: "binary", Collate: -63}
}

func accessOf(a serverfiles.Access) filescan.Access {
	out := filescan.Access{Open: a.Bucket}
	if a.Local != nil && a.Local.Dir() != "" {
		out.Local, out.Dir = a.Local.FS(), a.Local.Dir()
	}
	return out
}

// shownPatterns is the number of patterns that plans and errors name.
const shownPatterns = 3

// location returns patterns for display, without the parameters of URLs.
func location(patterns []string) string {
	var shown []string
	for _, p := range patterns[:min(len(patterns), shownPatterns)] {
		path, _ := objectstore.CutParameters(p)
		shown = append(shown, "'"+objectstore.Redact(path)+"'")
	}
	if len(patterns) > shownPatterns {
		shown = append(shown, "...")
	}
	return strings.Join(shown, ", ")
}

// clientError gives an error of filescan the code that IMPORT INTO has for it.
func clientError(function, location string, err error) error {
	switch {
	case errors.Is(err, filescan.ErrNoLocalFiles):
		return serverfiles.ErrNoServerFiles
	case errors.Is(err, filescan.ErrOutside):
		return sqlerr.Errorf(mysql.ErrOptionPreventsStatement, "%s", err)
	case errors.Is(err, fs.ErrNotExist):
		return sqlerr.Errorf(mysql.ErrFileNotFound, "File %s not found", location)
	case errors.Is(err, filescan.ErrOption), errors.Is(err, filescan.ErrLimit):
		return sqlerr.New(mysql.ErrWrongArguments, function+": "+err.Error())
	}
	return err
}
