package wire

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"sync"
)

const (
	headerSize    = 4
	maxPayload    = 1<<24 - 1
	flushSize     = 64 << 10
	readChunk     = 64 << 10
	keepInputSize = 1 << 20
	// readBufferSize is also the size from which a command needs Session.ReserveCommand.
	readBufferSize = 16 << 10
	// idleBufferMax is the largest buffer that a connection retains between commands.
	idleBufferMax = 8 << 10
)

// errSequence and errTooLarge end a connection: what follows on the stream cannot be trusted or will not be read.
var (
	errSequence = errors.New("packets out of order")
	errTooLarge = errors.New("packet is larger than max_allowed_packet")
)

// packets frames packets over a stream. Reads reuse one buffer; writes gather in another until it is worth a system
// call or flush is called.
//
// A packet under construction starts with begin, is appended to through the out field, and is sealed with end:
//
//	out: | sealed packets ... | header (4, blank) payload so far |
//	                          ^ open
//
// A packet that was begun and not sealed, as an error came in between, never leaves: the next one takes its place.
type packets struct {
	header [headerSize]byte // of the packet that is being read

	r   *bufio.Reader
	w   io.Writer
	in  []byte
	out []byte
	// borrowed is the element of largeBuffers that out uses for a long response, or nil. small is out's buffer from before.
	borrowed *[]byte
	small    []byte
	// open is where the packet under construction starts: what is before it is sealed.
	open int
	seq  uint8
	// framed: the stream is compressed. Its frames have the numbers that count, and clients go on from these in their packets.
	framed bool
	// limit bounds the payload of one logical packet, in bytes.
	limit int
}

func newPackets(rw io.ReadWriter, limit int) *packets {
	return &packets{r: bufio.NewReaderSize(rw, readBufferSize), w: rw, limit: limit}
}

// read returns the payload of the next logical packet, valid until the next read. Memory grows with what has really
// arrived, never with what a header promises.
func (p *packets) read() ([]byte, error) {
	size, err := p.readHeader()
	if err != nil {
		return nil, err
	}
	return p.readRest(size)
}

// readRest is read after the first header.
func (p *packets) readRest(size int) (_ []byte, err error) {
	if cap(p.in) > keepInputSize {
		p.in = nil
	}
	p.in = p.in[:0]
	for total := size; ; total += size {
		if err := p.checkSize(total); err != nil {
			return nil, err
		}
		if p.in, err = readBounded(p.r, p.in, size); err != nil {
			return nil, err
		}
		if size < maxPayload {
			return p.in, nil
		}
		if size, err = p.readHeader(); err != nil {
			return nil, err
		}
	}
}

func (p *packets) checkSize(total int) error {
	if total > p.limit {
		return fmt.Errorf("%w: more than %d bytes", errTooLarge, p.limit)
	}
	return nil
}

// payload is readRest as a stream, which holds no memory.
func (p *packets) payload(size int) *payload {
	return &payload{p: p, left: size, total: size, continues: size == maxPayload}
}

type payload struct {
	p           *packets
	left, total int
	continues   bool // another packet follows
}

// Read implements io.Reader.
func (r *payload) Read(b []byte) (n int, err error) {
	for r.left == 0 {
		if !r.continues {
			return 0, io.EOF
		}
		if r.left, err = r.p.readHeader(); err != nil {
			return 0, unexpected(err)
		}
		r.total, r.continues = r.total+r.left, r.left == maxPayload
	}
	if err := r.p.checkSize(r.total); err != nil {
		return 0, err
	}
	n, err = r.p.r.Read(b[:min(len(b), r.left)])
	r.left -= n
	return n, unexpected(err)
}

func (p *packets) readHeader() (int, error) {
	h := &p.header
	if _, err := io.ReadFull(p.r, h[:]); err != nil {
		return 0, err
	}
	if h[3] != p.seq && !p.framed {
		return 0, fmt.Errorf("%w: got %d, want %d", errSequence, h[3], p.seq)
	}
	p.seq = h[3] + 1
	return int(h[0]) | int(h[1])<<8 | int(h[2])<<16, nil
}

func unexpected(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// begin starts a packet.
func (p *packets) begin() {
	p.out = append(p.out[:p.open], 0, 0, 0, 0)
}

// end seals the packet that begin started, and sends what has gathered if it is much.
func (p *packets) end() error {
	payload := len(p.out) - p.open - headerSize
	if payload >= maxPayload {
		return p.sendSplit()
	}
	p.putHeader(p.open, payload)
	p.open = len(p.out)
	if len(p.out) >= flushSize {
		return p.flush()
	}
	if p.borrowed == nil && len(p.out) > idleBufferMax/2 {
		p.borrowed, p.small = largeBuffers.Get().(*[]byte), p.out
		p.out = append((*p.borrowed)[:0], p.out...)
	}
	return nil
}

func (p *packets) putHeader(at, size int) {
	h := p.out[at : at+headerSize]
	h[0], h[1], h[2], h[3] = byte(size), byte(size>>8), byte(size>>16), p.seq
	p.seq++
}

// sendSplit sends the sealed packets, and an open one of 16 MiB or more as full packets and a shorter, perhaps empty, last one. It
// needs no copy, because each header overwrites bytes that have been sent.
func (p *packets) sendSplit() error {
	defer func() { p.out, p.open = nil, 0 }()
	for from, at := 0, p.open; ; from = at {
		n := min(len(p.out)-at-headerSize, maxPayload)
		p.putHeader(at, n)
		if _, err := p.w.Write(p.out[from : at+headerSize+n]); err != nil || n < maxPayload {
			return err
		}
		at += n
	}
}

// flush sends the sealed packets.
func (p *packets) flush() error {
	if p.open == 0 {
		return nil
	}
	_, err := p.w.Write(p.out[:p.open])
	if cap(p.out) > keepInputSize {
		p.out = nil
	}
	p.out, p.open = p.out[:0], 0
	return err
}

// largeBuffers holds the output buffers that no connection is using.
var largeBuffers = sync.Pool{New: func() any { return new([]byte) }}

// release gives up large buffers, so that the memory of an idle connection does not depend on its earlier commands. All packets
// must have been flushed.
func (p *packets) release() {
	if p.borrowed != nil {
		*p.borrowed = p.out
		largeBuffers.Put(p.borrowed)
		p.out, p.small, p.borrowed = p.small[:0], nil, nil
	}
	if cap(p.in) > idleBufferMax {
		p.in = nil
	}
	if cap(p.out) > idleBufferMax {
		p.out = nil
	}
}

// resetSequence starts a new command.
func (p *packets) resetSequence() { p.seq = 0 }
