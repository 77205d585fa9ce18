package wire

import (
	"context"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// LargeCommand describes a command that needs memory from its session.
type LargeCommand struct {
	// Bytes is its size as far as it is known. Arrived is set once all of it has been read.
	Bytes   int
	Arrived bool
	// Text is as much of the SQL text as has arrived, and at least its first bytes. It is nil for the values of a prepared statement.
	// It is valid only during the call.
	Text []byte
	// Prepares is set if the text is not going to run.
	Prepares bool
	// Executes is the prepared statement of these values, or nil.
	Executes Statement
}

const (
	// peekSize is how much of a large command is read before it has memory.
	peekSize = 1 << 10
	// executeHeadMax bounds the part of COM_STMT_EXECUTE before its values.
	executeHeadMax = 160 << 10
)

// readLarge is packets.readRest for a large command, which stays in the network's buffers until the session has memory for it. If
// the session refuses, it returns only what Conn.refuse needs.
func (c *Conn) readLarge(ctx context.Context, size int) (b []byte, refusal, err error) {
	head, err := c.io.r.Peek(peekSize)
	if err != nil {
		return nil, nil, unexpected(err)
	}
	begin, keep := time.Now(), c.io.limit
	if refusal = c.session.ReserveCommand(ctx, c.describeCommand(head, size, false)); refusal != nil {
		keep = executeHeadMax
	}
	waited := time.Since(begin)
	if b, err = c.io.readRest(size, keep); err != nil || refusal != nil {
		return b, refusal, err
	}
	begin = time.Now()
	refusal = c.session.ReserveCommand(ctx, c.describeCommand(b, len(b), true))
	// The end of the stream lies behind the command, so the client could not be watched meanwhile.
	if waited+time.Since(begin) >= watchAfter && c.net.hasEnded() {
		c.session.EndCommand(true)
		return nil, nil, errQuit
	}
	return b, refusal, nil
}

func (c *Conn) describeCommand(b []byte, size int, arrived bool) LargeCommand {
	command := LargeCommand{Bytes: size, Arrived: arrived, Prepares: b[0] == mysql.ComStmtPrepare}
	if b[0] == mysql.ComQuery || command.Prepares {
		command.Text = b[1:]
	} else if b[0] == mysql.ComStmtExecute {
		if st, err := c.find(&cursor{b: b[1:]}, ""); err == nil { // or else execute reports it
			command.Executes = st.sql
		}
	}
	return command
}

// refuse answers a command that the session has no memory for. A prepared statement ends up as after any failed execution.
func (c *Conn) refuse(ctx context.Context, command byte, arg []byte, refusal error) error {
	if command != mysql.ComStmtExecute && command != mysql.ComStmtSendLongData {
		return refusal
	}
	if st, err := c.find(&cursor{b: arg}, ""); err == nil { // or else execute reports it
		st.longErr = refusal
	}
	if command == mysql.ComStmtSendLongData { // it has no answer
		return nil
	}
	return c.execute(ctx, arg)
}
