package main

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
)

// postgresConn speaks as much of PostgreSQL's protocol as -vector needs, to a server that asks for no password.
type postgresConn struct {
	net.Conn
	in  *bufio.Reader
	out []byte // messages that are not sent yet
}

func dialPostgres(port int) (*postgresConn, error) {
	conn, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		return nil, err
	}
	const startup = "\x00\x03\x00\x00user\x00postgres\x00\x00"
	c := &postgresConn{Conn: conn, in: bufio.NewReader(conn), out: append(bigEndian(4+len(startup)), startup...)}
	if _, err := c.results(); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return c, nil
}

func bigEndian(n int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(n)) }

// appendFields appends the number of fields, and each with its length.
func appendFields(dst []byte, fields ...[]byte) []byte {
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(fields)))
	for _, f := range fields {
		dst = append(binary.BigEndian.AppendUint32(dst, uint32(len(f))), f...)
	}
	return dst
}

func (c *postgresConn) add(kind byte, body []byte) {
	c.out = append(binary.BigEndian.AppendUint32(append(c.out, kind), uint32(4+len(body))), body...)
}

func (c *postgresConn) flush() error {
	_, err := c.Write(c.out)
	c.out = c.out[:0]
	return err
}

// results sends the pending messages, and returns the rows up to the end of the answer. Their only column is an integer.
func (c *postgresConn) results() (rows []int, err error) {
	if err := c.flush(); err != nil {
		return nil, err
	}
	for {
		var header [5]byte
		if _, failed := io.ReadFull(c.in, header[:]); failed != nil {
			return nil, errors.Join(err, failed)
		}
		body := make([]byte, binary.BigEndian.Uint32(header[1:])-4)
		if _, err := io.ReadFull(c.in, body); err != nil {
			return nil, err
		}
		switch header[0] {
		case 'D':
			n, failed := strconv.Atoi(string(body[6:]))
			rows, err = append(rows, n), errors.Join(err, failed)
		case 'E':
			err = fmt.Errorf("PostgreSQL: %s", bytes.ReplaceAll(body, []byte{0}, []byte{' '}))
		case 'Z':
			return rows, err
		}
	}
}

func (c *postgresConn) query(text string) ([]int, error) {
	c.add('Q', []byte(text+"\x00"))
	return c.results()
}

// prepare defines the statement that execute runs under a name.
func (c *postgresConn) prepare(name, text string) error {
	c.add('P', []byte(name+"\x00"+text+"\x00\x00\x00"))
	c.add('S', nil)
	_, err := c.results()
	return err
}

// execute runs a prepared statement with binary parameters.
func (c *postgresConn) execute(name string, parameters ...[]byte) ([]int, error) {
	c.add('B', append(appendFields([]byte("\x00"+name+"\x00\x00\x01\x00\x01"), parameters...), 0, 0))
	c.add('E', make([]byte, 5))
	c.add('S', nil)
	return c.results()
}

// copyRows loads a table with the binary fields of n rows.
func (c *postgresConn) copyRows(table string, n int, row func(i int) [][]byte) error {
	c.add('Q', []byte("COPY "+table+" FROM STDIN BINARY\x00"))
	c.add('d', []byte("PGCOPY\n\xff\r\n\x00\x00\x00\x00\x00\x00\x00\x00\x00"))
	for i := range n {
		if c.add('d', appendFields(nil, row(i)...)); len(c.out) < 1<<20 {
			continue
		}
		if err := c.flush(); err != nil {
			return err
		}
	}
	c.add('c', nil)
	_, err := c.results()
	return err
}
