package console

import (
	"context"
	"database/sql"
	"fmt"
	"net/http"
	"strings"

	"github.com/scree-db/scree/internal/files/export"
	"github.com/scree-db/scree/internal/sqlclient"
)

// rowSource is the content of a download.
type rowSource struct {
	columns []export.Column
	each    func(do func([]sql.RawBytes) error) error
	cancel  func() // makes each return; safe for concurrent use
	close   func()
	// warnings are those of the statement, once each has returned, and those of the file.
	warnings []warning
}

// warn adds a warning about the file.
func (s *rowSource) warn(message string) {
	const codeUnknown = 1105
	s.warnings = append(s.warnings, warning{Level: "Warning", Code: codeUnknown, Message: message})
}

// givenRows returns the rows of the request itself.
func (c *Console) givenRows(r *http.Request, q *downloadRequest) (*rowSource, error) {
	if err := c.mayLogIn(r); err != nil {
		return nil, err
	}
	source := &rowSource{cancel: func() {}, close: func() {}}
	for _, col := range q.Columns {
		if col.Precision < 0 || col.Precision > precisionMax || col.Scale < 0 || col.Scale > precisionMax {
			return nil, fmt.Errorf("%w: column %s has an invalid precision or scale", errBadRequest, col.Name)
		}
		kind, unsigned := strings.CutPrefix(col.Type, "UNSIGNED ")
		source.columns = append(source.columns,
			export.Column{Name: col.Name, Kind: kind, Unsigned: unsigned, Precision: col.Precision, Scale: col.Scale})
	}
	source.each = func(do func([]sql.RawBytes) error) error {
		cells := make([]sql.RawBytes, len(q.Columns))
		for _, row := range q.Rows {
			if len(row) != len(cells) {
				return fmt.Errorf("%w: a row has %d values for %d columns", errBadRequest, len(row), len(cells))
			}
			for i, v := range row {
				if cells[i] = nil; v != nil {
					cells[i] = append(sql.RawBytes{}, *v...)
				}
			}
			if err := do(cells); err != nil {
				return err
			}
		}
		return nil
	}
	return source, nil
}

// precisionMax bounds the digits of a decimal. Computed ones can be declared with more than a table's 65.
const precisionMax = 255

// queriedRows starts the request's statement in a session that cannot write.
func (c *Console) queriedRows(r *http.Request, q *downloadRequest) (*rowSource, error) {
	past := pastOf(q.Earlier)
	if reason := past.whyNotRepeatable(q.SQL); reason != "" {
		return nil, fmt.Errorf("%w: the statement is not run again because %s", errBadRequest, reason)
	}
	ses, err := c.open(r, q.DB, false, export.ExactFloats)
	if err != nil {
		return nil, err
	}
	cancel := func() { c.server.Kill(ses.id) }
	defer context.AfterFunc(r.Context(), cancel)()
	rows, err := ses.repeat(context.WithoutCancel(r.Context()), past, q.SQL)
	if err != nil {
		ses.close()
		return nil, err
	}
	source := &rowSource{cancel: cancel, close: func() {
		cancel()
		rows.Close() // its error is that of the kill, or has been reported
		ses.close()
	}}
	if source.columns, err = export.ColumnsOf(rows); err == nil && len(source.columns) == 0 {
		err = fmt.Errorf("%w: the statement returns no rows", errBadRequest)
	}
	if err != nil {
		source.close()
		return nil, err
	}
	source.each = func(do func([]sql.RawBytes) error) error {
		err := sqlclient.EachRow(rows, do)
		if err == nil {
			err = rows.Close()
		}
		if err == nil {
			var warnings []warning
			warnings, err = ses.warnings(context.WithoutCancel(r.Context()))
			source.warnings = append(source.warnings, warnings...)
		}
		return err
	}
	return source, nil
}
