package wire

import (
	"context"
	"encoding/binary"
	"errors"
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

const (
	// maxStatements bounds the prepared statements of a connection, as max_prepared_stmt_count does for MySQL's server.
	maxStatements  = 16_382
	cursorReadOnly = 1 // of the flags of COM_STMT_EXECUTE
	// fewArgs is the number of parameters that need no allocation of their own.
	fewArgs = 8
)

// statement is a prepared statement as the protocol sees it.
type statement struct {
	id  uint32
	sql Statement
	// types are the parameter types of the last execution that sent some: 2 bytes each. Clients send them once.
	types []byte
	long  longData

	cursor *resultCursor // of the last execution; nil: none is open
}

func (c *Conn) prepare(ctx context.Context, text string) error {
	if len(c.stmts) >= maxStatements {
		return mysql.NewErr(mysql.ErrMaxPreparedStmtCountReached, maxStatements)
	}
	prepared, err := c.session.Prepare(ctx, text)
	if err != nil {
		return err
	}
	if c.relay != nil {
		c.relay.Results.Prepared(prepared.Columns(), prepared.ParamTypes())
	}
	c.nextID++
	st := &statement{id: c.nextID, sql: prepared}
	c.stmts[st.id] = st
	return c.sendPrepared(st)
}

func (c *Conn) sendPrepared(st *statement) error {
	cols, params := st.sql.Columns(), st.sql.NumParams()
	c.io.begin()
	b := binary.LittleEndian.AppendUint32(append(c.io.out, mysql.OKHeader), st.id)
	b = binary.LittleEndian.AppendUint16(b, uint16(len(cols)))
	b = binary.LittleEndian.AppendUint16(b, uint16(params))
	c.io.out = append(b, 0, 0, 0)
	if err := c.io.end(); err != nil {
		return stream(err)
	}
	if err := c.sendDefinitions(paramColumns(st.sql.ParamTypes())); err != nil {
		return err
	}
	return c.sendDefinitions(cols)
}

// sendDefinitions sends a list of columns and, to clients that want it, the EOF behind it.
func (c *Conn) sendDefinitions(cols []Column) error {
	if len(cols) == 0 {
		return nil
	}
	if err := c.sendColumnList(cols); err != nil || c.Has(mysql.ClientDeprecateEOF) {
		return err
	}
	return c.sendEOF(0, 0)
}

// paramColumns declares each parameter with the widest type of its class, as MySQL does. Drivers for languages with one type of
// number need that: Node's mysql2 sends 5 as a DOUBLE unless the parameter is declared as an integer.
func paramColumns(places []*tipb.FieldType) []Column {
	cols, types := make([]Column, len(places)), make([]tipb.FieldType, len(places))
	for i, place := range places {
		ft := &types[i]
		ft.Tp, ft.Flag = paramType(place), column.FlagBinary|place.GetFlag()&column.FlagUnsigned
		ft.Charset, ft.Collate = "binary", -binaryCollation
		cols[i] = Column{Name: "?", Type: ft}
	}
	return cols
}

func paramType(place *tipb.FieldType) int32 {
	switch place.GetTp() {
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong, column.TypeLongLong:
		return column.TypeLongLong
	case column.TypeFloat, column.TypeDouble:
		return column.TypeDouble
	case column.TypeTimestamp, column.TypeDatetime:
		return column.TypeDatetime
	case column.TypeDecimal, column.TypeDate, column.TypeDuration, column.TypeYear, column.TypeBit, column.TypeJSON:
		return place.Tp
	}
	return column.TypeVarString
}

// find looks up the statement whose id starts the command's argument.
func (c *Conn) find(in *cursor, command string) (*statement, error) {
	id := in.uint32()
	if err := in.err(); err != nil {
		return nil, err
	}
	st := c.stmts[id]
	if st == nil {
		return nil, mysql.NewErr(mysql.ErrUnknownStmtHandler, strconv.FormatUint(uint64(id), 10), command)
	}
	return st, nil
}

// executeCall is the memory of a COM_STMT_EXECUTE. It is zero between commands.
type executeCall struct {
	w    Writer
	args [fewArgs]Param
}

func (c *Conn) execute(ctx context.Context, arg []byte) error {
	in := cursor{b: arg}
	st, err := c.find(&in, "mysqld_stmt_execute")
	if err != nil {
		return err
	}
	flags := in.uint8()
	in.uint32() // iteration count, always 1
	if err := st.closeCursor(); err != nil {
		return err
	}
	long, err := c.takeLongData(st)
	if err != nil {
		st.decodeTypes(&in) // the client does not repeat them
		return err
	}
	call := &c.call
	defer func() { *call = executeCall{} }()
	args, err := st.decodeParams(&in, long, c.session.Location(), call.args[:])
	if err != nil {
		return err
	}
	if c.relay != nil && c.relay.Bind != nil {
		c.relay.Bind(args)
	}
	w := &call.w
	w.c, w.binary = c, true
	if flags&cursorReadOnly != 0 {
		w.cursorOf = st
	}
	if err := st.sql.Execute(ctx, args, w); err != nil {
		return errors.Join(err, st.closeCursor())
	}
	return w.Finish()
}

// closeStatement has no answer either.
func (c *Conn) closeStatement(arg []byte) error {
	in := cursor{b: arg}
	if st, err := c.find(&in, "mysqld_stmt_close"); err == nil {
		c.drop(st)
	}
	return nil
}

func (c *Conn) closeStatements() {
	for _, st := range c.stmts {
		c.drop(st)
	}
}

// drop forgets a statement. No client can be told of errors here.
func (c *Conn) drop(st *statement) {
	if err := st.closeCursor(); err != nil {
		c.log.Warn("close cursor", "connection", c.id, "err", err)
	}
	c.discard(&st.long)
	st.sql.Close()
	delete(c.stmts, st.id)
}

func (c *Conn) resetStatement(arg []byte) error {
	in := cursor{b: arg}
	st, err := c.find(&in, "mysqld_stmt_reset")
	if err != nil {
		return err
	}
	c.discard(&st.long)
	return c.done(st.closeCursor())
}
