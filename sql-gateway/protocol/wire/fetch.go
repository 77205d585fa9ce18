package wire

import (
	"errors"
	"io"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
)

// RowBuffer keeps the result of a statement that was executed with a cursor. All rows are appended before the client hears of the
// result; Finish ends them; then they are read once, in their order.
type RowBuffer interface {
	// Append copies the selected rows.
	Append(b column.Batch) error
	Finish() error
	// Next returns the next batch, good until the following call; io.EOF ends.
	Next() (column.Batch, error)
	Close() error
}

// resultCursor is a result between COM_STMT_EXECUTE and the last COM_STMT_FETCH.
type resultCursor struct {
	cols  []Column
	rows  RowBuffer
	enc   rowEncoder
	batch column.Batch
	next  int // of the rows in batch
}

// closeCursor releases what the statement's cursor holds.
func (st *statement) closeCursor() error {
	cur := st.cursor
	if cur == nil {
		return nil
	}
	st.cursor = nil
	return cur.rows.Close()
}

// fetch answers COM_STMT_FETCH with the next rows of the statement's cursor. An error among them closes the cursor.
func (c *Conn) fetch(arg []byte) error {
	in := cursor{b: arg}
	st, err := c.find(&in, "mysqld_stmt_fetch")
	if err != nil {
		return err
	}
	want := in.uint32()
	if err := in.err(); err != nil {
		return err
	}
	if st.cursor == nil {
		return mysql.NewErr(mysql.ErrStmtHasNoOpenCursor, st.id)
	}
	last, err := c.fetchRows(st.cursor, want)
	if err != nil {
		return errors.Join(err, st.closeCursor())
	}
	if last {
		if err := st.closeCursor(); err != nil {
			return err
		}
		return c.sendEOF(0, c.session.Status()|mysql.ServerStatusLastRowSend)
	}
	return c.sendEOF(0, c.session.Status()|mysql.ServerStatusCursorExists)
}

// fetchRows sends up to want rows; last reports that there are no more.
func (c *Conn) fetchRows(cur *resultCursor, want uint32) (last bool, err error) {
	for ; ; want-- {
		for cur.next == cur.batch.Len() {
			if cur.batch, err = cur.rows.Next(); errors.Is(err, io.EOF) {
				return true, nil
			} else if err != nil {
				return false, err
			}
			cur.next = 0
			if err := cur.enc.bind(cur.batch); err != nil {
				return false, err
			}
		}
		if want == 0 {
			return false, nil
		}
		if err := c.sendRow(&cur.enc, cur.batch.Row(cur.next)); err != nil {
			return false, err
		}
		cur.next++
	}
}
