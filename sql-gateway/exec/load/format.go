package load

import (
	"bytes"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/convert"
)

// loadFormat is what FIELDS and LINES say. Enclosed and escaped are -1 where there is none.
type loadFormat struct {
	fieldEnd, lineStart, lineEnd []byte
	enclosed, escaped            int
	// nullWord, which may be empty, is NULL where quotes do not stand around it, or even then; nil: there is none.
	nullWord    *string
	nullInQuote bool
	// count is the number of fields that make a record, 0 where lines have an end of their own.
	count int
}

// loadFormatOf reads the clauses of a statement that takes so many fields of each record.
func loadFormatOf(fields *ast.FieldsClause, lines *ast.LinesClause, count int) (f loadFormat, err error) {
	f = loadFormat{fieldEnd: []byte("\t"), lineEnd: []byte("\n"), enclosed: -1, escaped: '\\'}
	if fields != nil {
		setText(&f.fieldEnd, fields.Terminated)
		if f.enclosed, err = optionalByte(f.enclosed, fields.Enclosed); err == nil {
			f.escaped, err = optionalByte(f.escaped, fields.Escaped)
		}
		if f.enclosed >= 0 {
			word := "NULL"
			f.nullWord = &word
		}
		if fields.DefinedNullBy != nil {
			f.nullWord, f.nullInQuote = fields.DefinedNullBy, fields.NullValueOptEnclosed
		}
	}
	if lines != nil {
		setText(&f.lineStart, lines.Starting)
		setText(&f.lineEnd, lines.Terminated)
	}
	if len(f.fieldEnd) == 0 && f.enclosed < 0 {
		return f, notSupported("LOAD DATA of fixed-size rows (FIELDS TERMINATED BY '' ENCLOSED BY '')")
	}
	if len(f.lineEnd) == 0 || bytes.Equal(f.lineEnd, f.fieldEnd) {
		f.lineEnd, f.count = nil, count
	}
	return f, err
}

func setText(dst *[]byte, s *string) {
	if s != nil {
		*dst = []byte(*s)
	}
}

func optionalByte(def int, s *string) (int, error) {
	switch {
	case s == nil:
		return def, nil
	case *s == "":
		return -1, nil
	case len(*s) > 1:
		return def, convert.NewError(mysql.ErrWrongFieldTerminators)
	}
	return int((*s)[0]), nil
}

// disjoint reports whether the ends of fields and lines have no byte in common: then the end of a line is found without a look
// at its fields.
func (f *loadFormat) disjoint() bool {
	for _, c := range f.lineEnd {
		if bytes.IndexByte(f.fieldEnd, c) >= 0 {
			return false
		}
	}
	return len(f.lineEnd) > 0
}
