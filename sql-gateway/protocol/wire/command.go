package wire

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// errQuit ends the command loop after COM_QUIT.
var errQuit = errors.New("client quit")

// commands reads and runs commands until one of them or the stream ends the connection.
func (c *Conn) commands(ctx context.Context) error {
	c.net.free = func() bool { return !c.inTransaction() }
	for {
		b, refusal, err := c.nextCommand(ctx)
		if errors.Is(err, errDismissed) {
			return c.dismiss()
		}
		if err != nil {
			return err
		}
		if len(b) == 0 {
			return c.protocolError(errMalformed)
		}
		c.net.startWatch()
		err = c.answer(ctx, b[0], b[1:], refusal)
		if c.session.EndCommand(errors.Is(context.Cause(ctx), errClientGone)); err == nil {
			c.relayStatus()
			err = c.io.flush()
		}
		c.net.stopWatch()
		if err != nil {
			return err
		}
		if ctx.Err() != nil {
			return nil
		}
	}
}

// nextCommand reads a command. refusal is that of readLarge.
func (c *Conn) nextCommand(ctx context.Context) (b []byte, refusal, err error) {
	c.io.release()
	c.io.resetSequence()
	c.io.limit = c.session.MaxPacket()
	c.net.await(c.session.Timeouts())
	if z, ok := c.io.w.(*compressed); ok {
		z.seq = 0
		z.release()
	}
	size, err := c.io.readHeader()
	if err != nil {
		return nil, nil, c.protocolError(err)
	}
	if size >= readBufferSize && size <= c.io.limit {
		b, refusal, err = c.readLarge(ctx, size)
	} else if b, err = c.io.readRest(size); err == nil && len(b) > 0 && b[0] == mysql.ComStmtExecute {
		refusal, err = c.reserve(ctx, b, size, 0) // for its long data
	}
	if err != nil {
		return nil, nil, c.protocolError(err)
	}
	return b, refusal, nil
}

func (c *Conn) inTransaction() bool { return c.session.Status()&mysql.ServerStatusInTrans != 0 }

// dismiss ends the connection between two commands. A client that loses a transaction finds out why when it asks for the next one: the packet has
// the number of an answer.
func (c *Conn) dismiss() error {
	if !c.inTransaction() {
		return nil
	}
	c.io.seq = 1
	if z, ok := c.io.w.(*compressed); ok {
		z.seq = 1
	}
	return c.sendError(mysql.NewErr(mysql.ErrServerShutdown))
}

// ErrNoAnswer in the chain of a session's error ends the connection in place of an answer. It is for statements whose outcome is
// not known: clients take an error packet to mean that the statement had no effect.
var ErrNoAnswer = errors.New("the connection ends without an answer")

// answer runs a command. What the session or a decoder complains of goes to the client; an error of answer itself
// is one of the stream.
func (c *Conn) answer(ctx context.Context, command byte, arg []byte, refusal error) error {
	var err error
	if refusal == nil {
		err = c.guarded(ctx, command, arg)
	} else {
		err = c.refuse(ctx, command, arg, refusal)
	}
	broken, isBroken := errors.AsType[*streamError](err)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, errQuit):
		return err
	case errors.Is(err, ErrNoAnswer):
		return errors.Join(err, c.io.flush()) // the answers to earlier statements of the same text
	case isBroken:
		return broken.err
	case errors.Is(err, errMalformed):
		return c.sendError(mysql.NewErr(mysql.ErrMalformedPacket))
	default:
		return c.sendError(err)
	}
}

// guarded keeps a bug in one statement from ending the whole server: the client is told, and its connection, whose state
// cannot be trusted any more, ends.
func (c *Conn) guarded(ctx context.Context, command byte, arg []byte) (err error) {
	defer func() {
		if p := recover(); p != nil {
			c.log.Error("panic in a statement", "connection", c.id, "command", command, "panic", p, "stack", string(debug.Stack()))
			bug := &mysql.SQLError{Code: mysql.ErrUnknown, State: mysql.DefaultMySQLState, Message: fmt.Sprintf("internal error: %v; see the server's log", p)}
			err = stream(errors.Join(errQuit, c.sendError(bug)))
		}
	}()
	return c.dispatch(ctx, command, arg)
}

// streamError is a failure of the connection, as against one of the statement.
type streamError struct{ err error }

func (e *streamError) Error() string { return "connection: " + e.err.Error() }
func (e *streamError) Unwrap() error { return e.err }

// IsBroken reports whether an error is one of the connection.
func IsBroken(err error) bool { return errors.As(err, new(*streamError)) }

// MySQLCode is for logs and statistics: the client hears nothing any more.
func (e *streamError) MySQLCode() uint16 {
	switch {
	case errors.Is(e.err, errWriteTimeout):
		return mysql.ErrNetWriteInterrupted
	case errors.Is(e.err, errReadTimeout):
		return mysql.ErrNetReadInterrupted
	default:
		return mysql.ErrNetErrorOnWrite
	}
}

func stream(err error) error {
	if err == nil {
		return nil
	}
	return &streamError{err}
}

func (c *Conn) dispatch(ctx context.Context, command byte, arg []byte) error {
	switch command {
	case mysql.ComQuit:
		return errQuit
	case mysql.ComInitDB:
		return c.done(c.session.Use(ctx, string(arg)))
	case mysql.ComQuery:
		return c.query(ctx, string(trimNul(arg)))
	case mysql.ComFieldList:
		return c.fieldList(ctx, arg)
	case mysql.ComStatistics:
		return c.statistics()
	case mysql.ComProcessKill:
		return c.processKill(ctx, arg)
	case mysql.ComRefresh:
		return c.refresh(ctx, arg)
	case mysql.ComPing:
		return c.done(nil)
	case mysql.ComChangeUser:
		return c.changeUser(ctx, arg)
	case mysql.ComResetConnection:
		c.closeStatements()
		return c.done(c.session.Reset(ctx))
	case mysql.ComSetOption:
		return c.setOption(arg)
	default:
		return c.dispatchStatement(ctx, command, arg)
	}
}

func (c *Conn) dispatchStatement(ctx context.Context, command byte, arg []byte) error {
	switch command {
	case mysql.ComStmtPrepare:
		return c.prepare(ctx, string(arg))
	case mysql.ComStmtExecute:
		return c.execute(ctx, arg)
	case mysql.ComStmtSendLongData:
		return c.longData(arg)
	case mysql.ComStmtClose:
		return c.closeStatement(arg)
	case mysql.ComStmtReset:
		return c.resetStatement(arg)
	case mysql.ComStmtFetch:
		return c.fetch(arg)
	default:
		return c.dispatchReplication(ctx, command, arg)
	}
}

func (c *Conn) dispatchReplication(ctx context.Context, command byte, arg []byte) error {
	switch command {
	case mysql.ComRegisterSlave:
		return c.registerReplica(ctx, arg)
	case mysql.ComBinlogDump:
		return c.dump(ctx, arg)
	case mysql.ComBinlogDumpGtid:
		return c.dumpByGTID(ctx, arg)
	default:
		return mysql.NewErr(mysql.ErrUnknownCom)
	}
}

func (c *Conn) query(ctx context.Context, text string) error {
	w := &Writer{c: c}
	if err := c.session.Query(ctx, text, w); err != nil {
		return err
	}
	return w.Finish()
}

// done answers OK unless err is something.
func (c *Conn) done(err error) error {
	if err != nil {
		return err
	}
	return c.sendOK(OK{})
}

func (c *Conn) fieldList(ctx context.Context, arg []byte) error {
	in := cursor{b: arg}
	table := in.nulString()
	if err := in.err(); err != nil {
		return err
	}
	cols, err := c.session.Columns(ctx, table, string(trimNul(in.b)))
	if err != nil {
		return err
	}
	text := c.textForm()
	for i := range cols {
		c.io.begin()
		c.io.out = c.describe(&cols[i]).append(c.io.out, text)
		if def := cols[i].Default; def != nil {
			c.io.out = appendLenencString(c.io.out, def)
		} else {
			c.io.out = append(c.io.out, 0xfb)
		}
		if err := c.io.end(); err != nil {
			return stream(err)
		}
	}
	return c.sendEOF(0, 0)
}

func (c *Conn) statistics() error {
	c.io.begin()
	c.io.out = append(c.io.out, c.session.Statistics()...)
	return stream(c.io.end())
}

func (c *Conn) processKill(ctx context.Context, arg []byte) error {
	in := cursor{b: arg}
	id := in.uint32()
	if err := in.err(); err != nil {
		return err
	}
	return c.done(c.session.Kill(ctx, uint64(id)))
}

// setOption turns CLIENT_MULTI_STATEMENTS on (0) and off (1).
func (c *Conn) setOption(arg []byte) error {
	in := cursor{b: arg}
	option := in.uint16()
	if err := in.err(); err != nil {
		return err
	}
	switch option {
	case 0:
		c.hello.caps |= mysql.ClientMultiStatements
	case 1:
		c.hello.caps &^= mysql.ClientMultiStatements
	default:
		return mysql.NewErr(mysql.ErrUnknownCom)
	}
	return c.sendEOF(0, 0)
}

// changeUser authenticates anew within the connection. The client hashed its password with the greeting's salt.
func (c *Conn) changeUser(ctx context.Context, arg []byte) error {
	in := cursor{b: arg}
	h := &hello{caps: c.hello.caps, collation: c.hello.collation, attrs: c.hello.attrs}
	h.user = in.nulString()
	h.auth = append([]byte(nil), in.take(int(in.uint8()))...)
	h.db = in.nulString()
	if len(in.b) >= 2 {
		h.collation = in.uint16()
	}
	h.plugin = in.pluginName(h.caps)
	if err := in.err(); err != nil {
		return err
	}
	c.io.limit = handshakeLimit // until the next command
	if err := c.login(ctx, h); err != nil {
		return stream(err)
	}
	c.hello = h
	c.closeStatements()
	if err := c.session.Reset(ctx); err != nil {
		return err
	}
	if h.db != "" {
		return c.done(c.session.Use(ctx, h.db))
	}
	return c.done(nil)
}
