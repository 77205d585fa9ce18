package wire

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/value"
)

// LargeCommand describes a command that has arrived, and needs memory from its session before it is loaded.
type LargeCommand struct {
	// Bytes is its size, with the long data of a prepared statement.
	Bytes int
	// Text is the start of the SQL text, and Commas counts those of all of it. Text is nil for the values of a prepared statement.
	// It is valid only during the call.
	Text   []byte
	Commas int
	// Prepares is set if the text is not going to run.
	Prepares bool
	// Executes is the prepared statement of these values, or nil.
	Executes Statement
}

// peekSize is how much of a large command is in memory while it waits.
const peekSize = 2 << 10

// Spool makes the connection keep large commands in s, which it shares with others. Call it before Serve.
func (c *Conn) Spool(s *Spooler) { c.spooler = s }

// readLarge is packets.readRest for a large command. It is spooled while it arrives, and loaded once the session has memory for it.
// After a refusal, it returns only what Conn.refuse needs.
func (c *Conn) readLarge(ctx context.Context, size int) (b []byte, refusal, err error) {
	rest := c.io.payload(size)
	head, err := readBounded(rest, nil, peekSize)
	if err != nil {
		return nil, nil, err
	}
	if head[0] == mysql.ComStmtSendLongData {
		return head[:1+longDataHeader], nil, c.readLongData(head[1:], rest)
	}
	arrived := spool{of: c.spooler}
	defer c.discard(&arrived)
	commas, headMax := 0, peekSize
	if st := c.executed(head); st != nil {
		headMax += st.typesSize()
	}
	keep := func(p []byte) {
		if commas += bytes.Count(p, []byte(",")); refusal == nil {
			_, refusal = arrived.Write(p)
		}
	}
	keep(head)
	if err := eachChunk(rest, func(p []byte) {
		head = append(head, p[:min(len(p), headMax-len(head))]...)
		keep(p)
	}); err != nil {
		return nil, nil, err
	}
	if refusal != nil {
		return head, spoolRefusal(refusal), nil
	}
	if refusal, err = c.reserve(ctx, head, arrived.size, commas); refusal != nil || err != nil {
		return head, refusal, err
	}
	if b, err = arrived.load(); err != nil {
		return head, spoolRefusal(err), nil
	}
	return b, nil, nil
}

// executed returns the statement of a COM_STMT_EXECUTE, or nil.
func (c *Conn) executed(command []byte) *statement {
	if len(command) == 0 || command[0] != mysql.ComStmtExecute {
		return nil
	}
	st, _ := c.find(&cursor{b: command[1:]}, "") // execute reports an error
	return st
}

// reserve waits for the memory of a command of so many bytes that begins with head, if it is large.
func (c *Conn) reserve(ctx context.Context, head []byte, size, commas int) (refusal, err error) {
	command := LargeCommand{Bytes: size, Prepares: head[0] == mysql.ComStmtPrepare}
	if head[0] == mysql.ComQuery || command.Prepares {
		command.Text, command.Commas = head[1:], commas
	} else if st := c.executed(head); st != nil {
		command.Executes, command.Bytes = st.sql, size+st.long.size
	}
	if command.Bytes < readBufferSize {
		return nil, nil
	}
	c.net.startWatch()
	refusal = c.session.ReserveCommand(ctx, command)
	if c.net.stopWatch(); errors.Is(context.Cause(ctx), errClientGone) {
		c.session.EndCommand(true)
		return nil, errQuit
	}
	return refusal, nil
}

// spoolRefusal is the client's error for one of a spool.
func spoolRefusal(err error) error {
	message := "Your query has been cancelled because the server has no room for it: " + err.Error()
	return &mysql.SQLError{Code: value.CodeMemoryQuota, State: mysql.DefaultMySQLState, Message: message}
}

// discard closes a spool. No client can be told of errors here.
func (c *Conn) discard(s io.Closer) {
	if err := s.Close(); err != nil {
		c.log.Warn("remove a temporary file", "connection", c.id, "err", err)
	}
}

// refuse answers a command that the session has no memory for. A prepared statement ends up as after any failed execution.
func (c *Conn) refuse(ctx context.Context, command byte, arg []byte, refusal error) error {
	if command != mysql.ComStmtExecute {
		return refusal
	}
	if st, err := c.find(&cursor{b: arg}, ""); err == nil { // or else execute reports it
		st.long.err = refusal
	}
	return c.execute(ctx, arg)
}
