package interpreter

import (
	"context"
	"errors"
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// sql executes an embedded SQL statement. For SELECT ... INTO, it assigns the single result row to the targets.
func (r *interpreter) sql(ctx context.Context, s *program.SQL) (err error) {
	args, err := r.values(s)
	if err != nil {
		return err
	}
	if s.Into == nil {
		return r.host.Run(ctx, s, args)
	}
	rows, err := r.host.Query(ctx, s, args)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	row, err := rows.Next()
	switch {
	case err != nil:
		return err
	case row == nil:
		r.warn(mysql.ErrSpFetchNoData)
		return nil
	case len(row) != len(s.Into):
		return sqlerr.New(mysql.ErrWrongNumberOfColumnsInSelect)
	}
	for i, to := range s.Into {
		if err := r.assign(ctx, to, row[i]); err != nil {
			return err
		}
	}
	if more, err := rows.Next(); err != nil || more == nil {
		return err
	}
	return sqlerr.New(mysql.ErrTooManyRows)
}

func (r *interpreter) warn(code uint16) {
	d := Diagnostic{Level: "Warning", Code: code, State: mysql.MySQLState[code], Message: mysql.MySQLErrName[code].Raw}
	r.host.SetDiagnostics(append(r.host.Diagnostics(), d))
}

func (r *interpreter) open(ctx context.Context, c *program.Cursor) (err error) {
	if r.cursors[c.Slot] != nil {
		return sqlerr.New(mysql.ErrSpCursorAlreadyOpen)
	}
	args, err := r.values(c.Query)
	if err == nil {
		r.cursors[c.Slot], err = r.host.Query(ctx, c.Query, args)
	}
	return err
}

func (r *interpreter) fetch(ctx context.Context, f *program.Fetch) error {
	rows := r.cursors[f.Slot]
	if rows == nil {
		return sqlerr.New(mysql.ErrSpCursorNotOpen)
	}
	row, err := rows.Next()
	switch {
	case err != nil:
		return err
	case row == nil:
		return sqlerr.New(mysql.ErrSpFetchNoData)
	case len(row) != len(f.Into):
		return sqlerr.New(mysql.ErrSpWrongNoOfFetchArgs)
	}
	for i, to := range f.Into {
		if err := r.assign(ctx, to, row[i]); err != nil {
			return err
		}
	}
	return nil
}

func (r *interpreter) call(ctx context.Context, c *program.Call) error {
	args := make([]Value, len(c.Args))
	for i, x := range c.Args {
		var err error
		if c.Out[i] != nil {
			args[i] = r.read(*c.Out[i])
			args[i].Denied = r.authorize(*c.Out[i], false)
		} else {
			args[i], err = r.evaluate(ctx, x, true)
		}
		if err != nil {
			return err
		}
	}
	out, err := r.host.Call(ctx, c, args)
	if err != nil {
		return err
	}
	for i, to := range c.Out {
		if to != nil && out[i] != nil {
			if err := r.assign(ctx, *to, *out[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// diagnostics executes GET DIAGNOSTICS. It changes the diagnostics area only to record an invalid condition number, which
// is no failure.
func (r *interpreter) diagnostics(ctx context.Context, g *program.Diagnostics) error {
	list := r.host.Diagnostics()
	if g.Stacked {
		if r.handled == nil {
			return &Raised{Diagnostic: Diagnostic{
				Level: "Error", Code: codeNoStacked, State: "0Z002", Message: "GET STACKED DIAGNOSTICS when handler not active",
			}}
		}
		list = conditions(*r.handled, r.cause)
	}
	if g.Number == nil {
		for _, item := range g.Items {
			n := int64(len(list))
			if item.Name == "ROW_COUNT" {
				n = r.host.RowCount()
			}
			if err := r.assign(ctx, item.To, Value{Datum: datum.NewInt64(n), Type: intType}); err != nil {
				return err
			}
		}
		return nil
	}
	current := r.host.Diagnostics()
	v, err := r.evaluate(ctx, g.Number, false)
	if err != nil {
		return err
	}
	r.host.SetDiagnostics(current) // an evaluation clears the area
	n, err := strconv.Atoi(v.text())
	if err != nil || n < 1 || n > len(list) {
		d := Diagnostic{Level: "Error", Code: mysql.ErrDaInvalidConditionNumber, State: "35000", Message: "Invalid condition number"}
		r.host.SetDiagnostics(append(r.host.Diagnostics(), d))
		return nil
	}
	for _, item := range g.Items {
		if err := r.assign(ctx, item.To, list[n-1].item(item.Name, r.host)); err != nil {
			return err
		}
	}
	return nil
}

// codeNoStacked is MySQL's error code for GET STACKED DIAGNOSTICS outside a handler.
const codeNoStacked = 1887

// item returns the named condition information item of d.
func (d *Diagnostic) item(name string, h Host) Value {
	switch name {
	case "RETURNED_SQLSTATE":
		return h.ConditionText(d.State)
	case "MYSQL_ERRNO":
		return Value{Datum: datum.NewInt64(int64(d.Code)), Type: intType}
	case "MESSAGE_TEXT":
		return h.ConditionText(d.Message)
	case "CLASS_ORIGIN", "SUBCLASS_ORIGIN":
		if d.Items[name] == "" {
			return h.ConditionText("ISO 9075")
		}
	}
	return h.ConditionText(d.Items[name])
}

var intType = newType(column.TypeLongLong, "binary", mysql.BinaryDefaultCollationID)

// textType has no collation, and so gets the connection's from the binder.
var textType = newType(column.TypeVarchar, mysql.DefaultCharset, 0)

// text formats v as a string.
func (v Value) text() string {
	if v.Type == nil {
		return string(v.AppendText(nil, textType))
	}
	return string(v.AppendText(nil, v.Type))
}

func newType(tp int32, charset string, collation int32) *tipb.FieldType {
	return &tipb.FieldType{Tp: tp, Charset: charset, Collate: -collation, Flen: -1, Decimal: column.UnspecifiedLength}
}
