package distsql

import (
	"errors"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/storage/kvclient"
)

// noRoomError is a store's refusal of memory for a task of which no row has been delivered. It does not leave askWithRoom.
type noRoomError struct{ error }

// askWithRoom is ask, repeated for half a minute while the store has no memory for the task's large values. A statement that can
// run again gets the refusal instead, and waits in the queue for memory. That is not certain while other tasks may deliver rows.
func (s *selector) askWithRoom(bo *kvclient.Backoff, t kvclient.Task, out *stream) (rest []kvclient.KeyRange, err error) {
	const firstPause, longestPause, waitMax = 50 * time.Millisecond, time.Second, 30 * time.Second
	for pause, waited := firstPause, time.Duration(0); ; pause, waited = min(2*pause, longestPause), waited+pause {
		rest, err = s.ask(bo, t, out)
		refusal, ok := errors.AsType[noRoomError](err)
		if !ok {
			return rest, err
		} else if waited >= waitMax || !s.several && (s.req.Unrepeatable == nil || !s.req.Unrepeatable.Load()) {
			return nil, refusal.error
		}
		if err := clock.Sleep(s.ctx, pause); err != nil {
			return nil, err
		}
	}
}
