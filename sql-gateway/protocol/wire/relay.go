package wire

import (
	"crypto/tls"
	"net"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// Relay describes a client of another protocol. An in-process service speaks the MySQL protocol on its behalf, but receives result
// sets as column batches.
type Relay struct {
	// Addr is the client's address.
	Addr net.Addr
	// TLS is the TLS state of the client's own connection, or nil if that is not encrypted.
	TLS     *tls.ConnectionState
	Results Results
	// Bind, if not nil, may replace the parameters of a prepared statement before it runs, to give them types that the service's
	// driver cannot send. It is called while the service waits for the response.
	Bind func(params []Param)
	// Status, if not nil, receives the session's SERVER_STATUS_ flags before the response to a command is sent, also if that is an
	// error.
	Status func(flags uint16)
	// State, if not nil, is called with Status, provided that the session implements StateReporter.
	State func(SessionState)
	// ManagesTransaction, if not nil, reports whether the service has a transaction open on behalf of its client. It is called while
	// the service waits for a response.
	ManagesTransaction func() bool
}

// SessionState describes to a relaying service what a new session would not have.
type SessionState struct {
	Database, TimeZone, SQLMode string
	Collation                   string // of the connection
	LastInsertID                uint64
	// Changes counts the changes of variables (except autocommit and wait_timeout), roles, the resource group and PREPARE.
	Changes uint64
	// Holds is true if the session has locks or a pending SET TRANSACTION, or has had temporary tables.
	Holds bool
	// NextReadOnly is true if SET TRANSACTION has made the next transaction read-only.
	NextReadOnly bool
}

// StateReporter is a Session that can describe its state.
type StateReporter interface {
	RelayState() SessionState
}

// Results receives the result sets of a relayed connection. On the connection itself, an OK packet replaces each result set. The
// methods are called while the service waits for the response to its command. An error fails the statement.
type Results interface {
	// Prepared describes the statement that the service is preparing. params has the type of each parameter, or nil where it cannot
	// be inferred.
	Prepared(cols []Column, params []*tipb.FieldType)
	// Columns begins a result set. buffer creates a buffer for rows that the client is not ready to read.
	Columns(cols []Column, buffer func() RowBuffer) error
	// Rows receives the selected rows of a batch. The batch is valid only until Rows returns.
	Rows(b column.Batch) error
}

// Relay marks the connection as relayed for the client r. It must be called before Serve.
func (c *Conn) Relay(r *Relay) { c.relay = r }

// Relayed reports whether a service speaks on behalf of the client.
func (c *Conn) Relayed() bool { return c != nil && c.relay != nil }

// InManagedTransaction reports whether the relaying service has a transaction open, which depends on autocommit staying off.
func (c *Conn) InManagedTransaction() bool {
	return c != nil && c.relay != nil && c.relay.ManagesTransaction != nil && c.relay.ManagesTransaction()
}

// relayStatus reports the session's status to the relaying service, if there is one.
func (c *Conn) relayStatus() {
	if c.relay == nil || c.session == nil {
		return
	}
	if c.relay.Status != nil {
		c.relay.Status(c.session.Status())
	}
	if s, ok := c.session.(StateReporter); ok && c.relay.State != nil {
		c.relay.State(s.RelayState())
	}
}

// relayColumns begins a result set of a relayed connection.
func (w *Writer) relayColumns(cols []Column) error {
	return w.c.relay.Results.Columns(cols, func() RowBuffer {
		types := make([]*tipb.FieldType, len(cols))
		for i := range cols {
			types[i] = cols[i].Type
		}
		return w.c.session.Buffer(types)
	})
}
