package session

import (
	"errors"
	"io"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// assignRow replaces send for SELECT ... INTO. It assigns the single row to user variables, and the client receives an OK packet.
// As in MySQL, a second row raises an error after the first has been assigned.
func (e *execution) assignRow(res *result) (err error) {
	rows := res.rows
	res.rows = nil
	defer func() { err = errors.Join(err, rows.Close()) }()
	if len(res.columns) != len(e.into) {
		return mysql.NewErr(mysql.ErrWrongNumberOfColumnsInSelect)
	}
	found := 0
	for {
		b, err := rows.Next(e.ctx)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		if found == 0 && b.Len() > 0 {
			e.setVariables(b, res.columns)
		}
		if found += b.Len(); found > 1 {
			return mysql.NewErr(mysql.ErrTooManyRows)
		}
	}
	if found == 0 {
		e.s.warn("Warning", mysql.ErrSpFetchNoData, mysql.MySQLErrName[mysql.ErrSpFetchNoData].Raw)
	}
	res.ok = wire.OK{Affected: uint64(found)}
	e.s.foundRows, e.m.rows = res.plan.foundRows(uint64(found)), uint64(found)
	return nil
}

// setVariables assigns the first row of b to the INTO variables.
func (e *execution) setVariables(b column.Batch, columns []wire.Column) {
	for i, name := range e.into {
		v := varFromColumn(b.Cols[i], b.Row(0), columns[i].Type)
		functions{e}.SetUserVar(name, v.val, v.ft)
	}
}
