// Package yield lets a goroutine that never blocks make way for goroutines that wait for the network.
//
// The Go runtime polls the network when no goroutine is runnable, and otherwise every 10 ms. While all processors compute, a point
// read would wait that long at each of its steps. runtime.Gosched does not help, because its caller stays runnable.
package yield

import (
	"os"
	"runtime"
	"sync"
	"syscall"
)

// Now forces a network poll and lets the goroutines that it wakes run first. It takes a few microseconds. If the process is out of
// file descriptors, Now only calls runtime.Gosched.
func Now() {
	if p, ok := pipes.Get().(*pipe); ok && p.roundTrip() == nil {
		pipes.Put(p)
	}
	// The goroutine that became runnable last runs first, and that is the caller.
	runtime.Gosched()
}

// pipe parks its user in the network poller. One goroutine at a time owns it, and it is empty between uses.
type pipe struct {
	reader  syscall.RawConn
	writer  *os.File
	written bool
	err     error
	buf     [1]byte
}

// pipes holds idle pipes. The garbage collector closes those that the pool drops.
var pipes = sync.Pool{New: func() any {
	r, w, err := os.Pipe()
	if err != nil {
		return nil
	}
	reader, err := r.SyscallConn()
	if err != nil {
		return nil
	}
	return &pipe{reader: reader, writer: w}
}}

// roundTrip writes a byte, waits until the poller reports it, and reads it.
func (p *pipe) roundTrip() error {
	p.written = false
	if err := p.reader.Read(p.step); err != nil {
		return err
	}
	return p.err
}

// step is called once before the goroutine parks, and once after the poller has woken it.
func (p *pipe) step(fd uintptr) (done bool) {
	if !p.written {
		p.written = true
		_, p.err = p.writer.Write(p.buf[:])
		return p.err != nil
	}
	_, p.err = syscall.Read(int(fd), p.buf[:])
	return true
}
