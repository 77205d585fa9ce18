package session

import (
	"context"
	"io"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
)

// waitTimes returns the times of the running statement, including the queueing and parsing before its start.
func (s *Session) waitTimes(st *statement) waits.Times {
	times := s.process.Waits.Times()
	times[waits.Planning] += st.parseTime
	times[waits.Admission] += s.queuedFor
	return times
}

// describeWaits returns the statement's times for EXPLAIN ANALYZE, and adds a note about its blocker. A statement of a stored
// program has no times of its own.
func (e *execution) describeWaits() string {
	if e.m.shape == nil {
		return ""
	}
	if b := e.s.process.Blocker(); b != nil {
		e.s.warn("Note", mysql.ErrUnknown, source{e}.Viewer().Restrict(*b).String())
	}
	times := e.s.waitTimes(e.statement)
	text := ", statement:{total:" + exec.FormatTime(times.Total())
	for s := range waits.States {
		if times[s] > 0 {
			text += ", " + s.Identifier() + ":" + exec.FormatTime(times[s])
		}
	}
	return text + "}"
}

// enterSending opens the span of sending a batch. A small first batch only goes to the connection's buffer, and gets none.
func (e *execution) enterSending(b column.Batch) waits.Span {
	const bufferedBytes = 4 << 10
	if e.w.Sent == 0 && column.Size(b) < bufferedBytes {
		return waits.Span{}
	}
	return waits.Enter(e.ctx, waits.Client)
}

// clientFile is the file of LOAD DATA LOCAL.
type clientFile struct {
	ctx context.Context
	io.Reader
}

func (f clientFile) Read(p []byte) (int, error) {
	defer waits.Enter(f.ctx, waits.Client).Leave()
	return f.Reader.Read(p)
}
