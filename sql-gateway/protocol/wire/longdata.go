package wire

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

const (
	// longDataHeader is the part of COM_STMT_SEND_LONG_DATA that names the statement and the parameter.
	longDataHeader = 6
	// pieceHeader precedes each piece in a spool: its parameter in two bytes, and its length in four.
	pieceHeader = 6
	// longFilesMax bounds the statements of a connection whose long data has an open file. Drivers need one.
	longFilesMax = 16
)

// longData holds the values that COM_STMT_SEND_LONG_DATA has brought for the next execution of a statement.
type longData struct {
	pieces spool
	sizes  map[int]int // of the parameters that have long data, which may be empty
	size   int         // their sum
	// err is reported by the execution, as the command itself has no answer.
	err error
}

// Close makes the long data empty.
func (l *longData) Close() error {
	l.sizes, l.size, l.err = nil, 0, nil
	return l.pieces.Close()
}

// longData appends to a parameter. The command has no answer, not even an error.
func (c *Conn) longData(arg []byte) error {
	if len(arg) >= longDataHeader {
		c.addLongData(arg[:longDataHeader], arg[longDataHeader:])
	}
	return nil
}

// readLongData is longData for a large command, of which arg is the start.
func (c *Conn) readLongData(arg []byte, rest io.Reader) error {
	header := arg[:longDataHeader]
	c.addLongData(header, arg[longDataHeader:])
	return eachChunk(rest, func(p []byte) { c.addLongData(header, p) })
}

func (c *Conn) addLongData(header, data []byte) {
	in := cursor{b: header}
	st, err := c.find(&in, "mysqld_stmt_send_long_data")
	if err != nil || st.long.err != nil {
		return
	}
	l, param := &st.long, int(in.uint16())
	switch {
	case param >= st.sql.NumParams():
		err = mysql.NewErr(mysql.ErrWrongArguments, "mysqld_stmt_send_long_data")
	case l.size+len(data) > c.session.MaxPacket():
		err = mysql.NewErr(mysql.ErrNetPacketTooLarge)
	default:
		hadFile := l.pieces.file != nil
		if err = l.add(c.spooler, param, data); err == nil && !hadFile && l.pieces.file != nil && c.longFiles() > longFilesMax {
			err = fmt.Errorf("%d other statements of the connection have long data, and have not been executed", longFilesMax)
		}
		if err != nil {
			err = spoolRefusal(err)
		}
	}
	if err != nil {
		c.discard(l)
		l.err = err
	}
}

func (c *Conn) longFiles() (n int) {
	for _, st := range c.stmts {
		if st.long.pieces.file != nil {
			n++
		}
	}
	return n
}

func (l *longData) add(to *Spooler, param int, data []byte) error {
	if l.sizes == nil {
		l.sizes, l.pieces.of = make(map[int]int), to
	}
	if l.sizes[param], l.size = l.sizes[param]+len(data), l.size+len(data); len(data) == 0 {
		return nil
	}
	header := binary.LittleEndian.AppendUint16(make([]byte, 0, pieceHeader), uint16(param))
	if _, err := l.pieces.Write(binary.LittleEndian.AppendUint32(header, uint32(len(data)))); err != nil {
		return err
	}
	_, err := l.pieces.Write(data)
	return err
}

// takeLongData returns the values of a statement by their parameters, and forgets them.
func (c *Conn) takeLongData(st *statement) (map[int][]byte, error) {
	l := &st.long
	if l.sizes == nil && l.err == nil {
		return nil, nil
	}
	defer c.discard(l)
	if l.err != nil {
		return nil, l.err
	}
	values, err := l.load()
	if err != nil {
		return nil, spoolRefusal(err)
	}
	return values, nil
}

func (l *longData) load() (map[int][]byte, error) {
	values := make(map[int][]byte, len(l.sizes))
	for param, size := range l.sizes {
		values[param] = make([]byte, 0, size)
	}
	pieces, err := l.pieces.reader()
	if err != nil {
		return nil, err
	}
	for r, header := bufio.NewReader(pieces), make([]byte, pieceHeader); ; {
		if _, err := io.ReadFull(r, header); errors.Is(err, io.EOF) {
			return values, nil
		} else if err != nil {
			return nil, err
		}
		param, size := int(binary.LittleEndian.Uint16(header)), int(binary.LittleEndian.Uint32(header[2:]))
		value := values[param]
		if size > cap(value)-len(value) {
			return nil, errors.New("a temporary file has changed")
		}
		if _, err := io.ReadFull(r, value[len(value):len(value)+size]); err != nil {
			return nil, err
		}
		values[param] = value[:len(value)+size]
	}
}
