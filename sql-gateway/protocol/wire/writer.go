package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
)

// OK is what an OK packet tells.
type OK struct {
	Affected, LastInsertID uint64
	Warnings               uint16
	Info                   string
}

// Writer answers a command: with OK, or with result sets, each begun by Columns, continued by Rows and closed by End.
// Set More before the answer to a statement after which others of the same text follow, and call Finish after it. Errors of its
// methods are the connection's: hand them on. A Writer is good until the command's method returns.
//
// The packet that ends an answer goes out with Finish, when the statement is over, its commit included: clients take whatever comes
// after that packet for the answer to their next command, so an error must come in its place.
type Writer struct {
	c *Conn
	// More announces further results.
	More bool
	// Sent counts the rows of the present or last result set.
	Sent uint64

	binary bool
	// outParams: the result set has the OUT parameters of a prepared CALL.
	outParams bool
	cursorOf  *statement // the statement whose cursor gets the rows; nil: they are sent
	rows      rowEncoder
	ending    ending // what Finish sends
	ok        OK
}

type ending uint8

const (
	endingNone ending = iota
	endingOK
	endingRows
)

// HasCursor reports whether the rows are kept for a cursor of the client.
func (w *Writer) HasCursor() bool { return w.cursorOf != nil }

// Conn is the connection that is answered.
func (w *Writer) Conn() *Conn { return w.c }

func (w *Writer) status() uint16 {
	s := w.c.session.Status()
	if w.More {
		s |= mysql.ServerMoreResultsExists
	}
	if w.outParams {
		s |= mysql.ServerPSOutParams
	}
	return s
}

// OK answers a statement without a result set.
func (w *Writer) OK(ok OK) { w.ending, w.ok = endingOK, ok }

// Inner gives a writer for statements of a stored program whose OK nobody hears. c is nil for the server's own work.
func Inner(c *Conn) *Writer { return &Writer{c: c} }

// Drop forgets an OK that was not sent: one of a statement of a stored program, whose caller answers.
func (w *Writer) Drop() {
	if w.ending == endingOK {
		w.ending = endingNone
	}
}

// OutParams sends the values that the OUT and INOUT parameters of a prepared CALL have at its end.
func (w *Writer) OutParams(cols []Column, values column.Batch) error {
	more := w.More
	w.More, w.outParams = true, true
	defer func() { w.More, w.outParams = more, false }()
	if err := w.Columns(cols); err != nil {
		return err
	}
	if err := w.Rows(values); err != nil {
		return err
	}
	if err := w.End(0); err != nil {
		return err
	}
	return w.Finish()
}

// Columns begins a result set. With a cursor nothing is sent before all rows are there.
func (w *Writer) Columns(cols []Column) error {
	w.Sent = 0
	if w.c.relay != nil {
		return w.relayColumns(cols)
	}
	if w.c.hello.attrs[exactFloatsAttribute] == "1" {
		cols = withExactFloats(cols)
	}
	if text := w.c.textForm(); !w.c.encoder.suits(cols, w.binary, text) {
		w.c.encoder = newRowEncoder(cols, w.binary, text)
	}
	w.c.encoder.setVectorForm(w.c.session.VectorsAsText())
	if w.cursorOf != nil {
		w.cursorOf.cursor = &resultCursor{cols: cols, rows: w.c.session.Buffer(w.c.encoder.types), enc: w.c.encoder}
		w.c.encoder = rowEncoder{}
		return nil
	}
	w.rows = w.c.encoder
	return w.c.sendColumns(cols, w.status(), !w.c.Has(mysql.ClientDeprecateEOF))
}

// Rows sends the selected rows of a batch. It keeps nothing of it.
func (w *Writer) Rows(b column.Batch) error {
	w.Sent += uint64(b.Len())
	if w.c.relay != nil {
		return w.c.relay.Results.Rows(b)
	}
	if w.cursorOf != nil {
		return w.cursorOf.cursor.rows.Append(b)
	}
	if err := w.rows.bind(b); err != nil {
		return err
	}
	for i, n := 0, b.Len(); i < n; i++ {
		if err := w.c.sendRow(&w.rows, b.Row(i)); err != nil {
			return err
		}
	}
	return nil
}

// End closes the result set.
func (w *Writer) End(warnings uint16) error {
	w.ending, w.ok = endingRows, OK{Warnings: warnings}
	if w.c.relay != nil {
		w.ending = endingOK
		return nil
	}
	w.rows.release()
	if w.cursorOf != nil {
		return w.cursorOf.cursor.rows.Finish()
	}
	return nil
}

// Finish sends the end of the answer, if there is one to send. The connection calls it after the last statement of a command.
func (w *Writer) Finish() error {
	ending := w.ending
	w.ending = endingNone
	switch {
	case ending == endingOK:
		return w.c.sendOKStatus(w.ok, w.status())
	case ending == endingRows && w.cursorOf != nil:
		return w.c.sendColumns(w.cursorOf.cursor.cols, w.status()|mysql.ServerStatusCursorExists, true)
	case ending == endingRows:
		return w.c.sendEOF(w.ok.Warnings, w.status())
	default:
		return nil
	}
}

// LocalFile asks the client for the contents of one of its files (LOAD DATA LOCAL INFILE). The caller reads to the end
// or closes: only then may it answer the statement.
func (w *Writer) LocalFile(name string) (io.ReadCloser, error) {
	if !w.c.Has(mysql.ClientLocalFiles) {
		return nil, mysql.NewErr(mysql.ErrNotAllowedCommand)
	}
	p := w.c.io
	p.begin()
	p.out = append(append(p.out, 0xfb), name...)
	if err := p.end(); err != nil {
		return nil, stream(err)
	}
	if err := p.flush(); err != nil {
		return nil, stream(err)
	}
	return &localFile{p: p}, nil
}

// localFile reads the packets of a file up to the empty one that ends it.
type localFile struct {
	p      *packets
	packet payload
	end    bool
}

func (f *localFile) Read(b []byte) (int, error) {
	for !f.end {
		n, err := f.packet.Read(b)
		if errors.Is(err, io.EOF) {
			var size int
			if size, err = f.p.readHeader(); err == nil {
				f.packet, f.end = *f.p.payload(size), size == 0
				continue
			}
		}
		f.end = err != nil
		return n, stream(err)
	}
	return 0, io.EOF
}

// Close reads what is left, since the client sends it in any case.
func (f *localFile) Close() error {
	_, err := io.Copy(io.Discard, f)
	return err
}

func (c *Conn) status() uint16 {
	if c.session == nil {
		return mysql.ServerStatusAutocommit
	}
	return c.session.Status()
}

func (c *Conn) sendOK(ok OK) error { return c.sendOKStatus(ok, c.status()) }

func (c *Conn) sendOKStatus(ok OK, status uint16) error {
	c.io.begin()
	c.appendOK(mysql.OKHeader, ok, status)
	return stream(c.io.end())
}

func (c *Conn) appendOK(header byte, ok OK, status uint16) {
	b := append(c.io.out, header)
	b = appendLenencInt(b, ok.Affected)
	b = appendLenencInt(b, ok.LastInsertID)
	b = binary.LittleEndian.AppendUint16(b, status)
	b = binary.LittleEndian.AppendUint16(b, ok.Warnings)
	if ok.Info != "" {
		b = appendLenencString(b, ok.Info) // to the end of the packet by the book; servers send the length, and C clients read it
	}
	c.io.out = b
}

// sendEOF ends a list of columns or rows. Clients with CLIENT_DEPRECATE_EOF get an OK packet in its place.
func (c *Conn) sendEOF(warnings, status uint16) error {
	if status == 0 {
		status = c.status()
	}
	c.io.begin()
	if c.Has(mysql.ClientDeprecateEOF) {
		c.appendOK(mysql.EOFHeader, OK{Warnings: warnings}, status)
	} else {
		c.appendEOF(warnings, status)
	}
	return stream(c.io.end())
}

func (c *Conn) appendEOF(warnings, status uint16) {
	c.io.out = append(c.io.out, mysql.EOFHeader)
	c.io.out = binary.LittleEndian.AppendUint16(c.io.out, warnings)
	c.io.out = binary.LittleEndian.AppendUint16(c.io.out, status)
}

// sendColumns sends the head of a result set; eof says whether an EOF packet goes between columns and rows.
func (c *Conn) sendColumns(cols []Column, status uint16, eof bool) error {
	c.io.begin()
	c.io.out = appendLenencInt(c.io.out, uint64(len(cols)))
	if err := c.io.end(); err != nil {
		return stream(err)
	}
	if err := c.sendColumnList(cols); err != nil || !eof {
		return err
	}
	if c.Has(mysql.ClientDeprecateEOF) {
		return c.sendEOF(0, status)
	}
	c.io.begin()
	c.appendEOF(0, status)
	return stream(c.io.end())
}

func (c *Conn) sendRow(enc *rowEncoder, row int) error {
	c.io.begin()
	c.io.out = enc.append(c.io.out, row)
	if enc.err != nil {
		return enc.err
	}
	return stream(c.io.end())
}

func (c *Conn) sendColumnList(cols []Column) error {
	text := c.textForm()
	for i := range cols {
		c.io.begin()
		c.io.out = c.describe(&cols[i]).append(c.io.out, text)
		if err := c.io.end(); err != nil {
			return stream(err)
		}
	}
	return nil
}

// sendError sends an ERR packet at once.
func (c *Conn) sendError(err error) error {
	var e *mysql.SQLError
	if !errors.As(err, &e) {
		e = &mysql.SQLError{Code: mysql.ErrUnknown, State: mysql.DefaultMySQLState, Message: err.Error()}
	}
	c.relayStatus()
	c.io.begin()
	b := append(c.io.out, mysql.ErrHeader)
	b = binary.LittleEndian.AppendUint16(b, e.Code)
	if c.hello == nil || c.Has(mysql.ClientProtocol41) {
		b = fmt.Appendf(b, "#%-5.5s", e.State)
	}
	if c.session != nil && c.textForm().set != nil {
		b, _ = c.textForm().set.AppendEncoded(b, []byte(e.Message))
	} else {
		b = append(b, e.Message...)
	}
	c.io.out = b
	if err := c.io.end(); err != nil {
		return err
	}
	return c.io.flush()
}
