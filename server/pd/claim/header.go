package claim

import "encoding/binary"

// header accompanies each raft message, in a field that earlier releases ignore. It is encoded as uvarints: the flags, Run and Seq
// of both stamps, and three numbers for each start. Unknown flags are ignored.
type header struct {
	sender   Stamp
	receiver Stamp // the latest that the sender knows
	// wantsHistory is set while the sender has to check the receiver's history.
	wantsHistory bool
	hasHistory   bool
	history      History
}

const (
	flagWantsHistory = 1 << iota
	flagHasHistory
)

func (h header) encode() []byte {
	var flags uint64
	if h.wantsHistory {
		flags |= flagWantsHistory
	}
	if h.hasHistory {
		flags |= flagHasHistory
	}
	b := appendUvarints(make([]byte, 0, 32), flags, h.sender.Run, h.sender.Seq, h.receiver.Run, h.receiver.Seq)
	for _, s := range h.history {
		b = appendUvarints(b, s.From.Run, s.From.Seq, s.Run)
	}
	return b
}

func decodeHeader(b []byte) (h header, ok bool) {
	var flags uint64
	b, ok = takeUvarints(b, &flags, &h.sender.Run, &h.sender.Seq, &h.receiver.Run, &h.receiver.Seq)
	h.wantsHistory, h.hasHistory = flags&flagWantsHistory != 0, flags&flagHasHistory != 0
	for ok && len(b) > 0 {
		var s Start
		b, ok = takeUvarints(b, &s.From.Run, &s.From.Seq, &s.Run)
		h.history = append(h.history, s)
	}
	return h, ok
}

func appendUvarints(b []byte, values ...uint64) []byte {
	for _, v := range values {
		b = binary.AppendUvarint(b, v)
	}
	return b
}

func takeUvarints(b []byte, values ...*uint64) (rest []byte, ok bool) {
	for _, v := range values {
		var n int
		if *v, n = binary.Uvarint(b); n <= 0 {
			return nil, false
		}
		b = b[n:]
	}
	return b, true
}
