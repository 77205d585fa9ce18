package wire

import (
	"crypto/tls"
	"net"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// Relay is a client of another protocol. A service within this process speaks MySQL for it, but gets result sets as columns.
type Relay struct {
	// Addr is the client's address.
	Addr net.Addr
	// TLS describes the encryption of the client's own connection; nil: there is none.
	TLS     *tls.ConnectionState
	Results Results
}

// Results receives the result sets of a relayed connection, on which an OK takes their place. Its methods are called while the service waits
// for the answer to its command. Their errors fail the statement.
type Results interface {
	// Prepared describes the statement that the service prepares. params has a type for each parameter, nil where the statement does not tell it.
	Prepared(cols []Column, params []*tipb.FieldType)
	// Columns begins a result set. buffer makes a place for rows that the client does not take yet.
	Columns(cols []Column, buffer func() RowBuffer) error
	// Rows hands over the selected rows of a batch, which is valid until it returns.
	Rows(b column.Batch) error
}

// Relay says who the client is. It has to be called before Serve.
func (c *Conn) Relay(r *Relay) { c.relay = r }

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
