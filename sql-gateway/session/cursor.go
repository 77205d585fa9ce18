package session

import (
	"context"
	"errors"
	"io"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// cursorRows is a result that the client fetches bit by bit. The statement that made it is over: its transaction and its memory
// are released, and what the rows take is charged to the process.
type cursorRows struct {
	*executor.RowBuffer
	s *Session
}

// Buffer implements wire.Session.
func (s *Session) Buffer(types []*tipb.FieldType) wire.RowBuffer {
	return &cursorRows{executor.NewRowBuffer(types, s.memory(), s.gw.Spill), s}
}

// Next implements wire.RowBuffer.
func (c *cursorRows) Next() (column.Batch, error) {
	b, err := c.RowBuffer.Next()
	if err != nil && !errors.Is(err, io.EOF) {
		err = c.s.refuse(context.Background(), err)
	}
	return b, err
}
