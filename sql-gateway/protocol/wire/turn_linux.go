package wire

import (
	"os"
	"runtime"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// poll has the scheduler look for network connections that have something to read. It does so when no goroutine is ready to run, or else every
// 10 ms; runtime.Gosched is no help, as its caller is ready. So the caller waits for the network itself: for an event that it causes while it begins
// to wait.
type poll struct {
	event  *os.File
	raw    syscall.RawConn
	caused bool
}

// polls has nil where the process is out of descriptors. Those that are not used any more are closed by the garbage collector.
var polls = sync.Pool{New: func() any {
	fd, err := unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	if err != nil {
		return (*poll)(nil)
	}
	p := &poll{event: os.NewFile(uintptr(fd), "event")}
	if p.raw, err = p.event.SyscallConn(); err != nil {
		return (*poll)(nil)
	}
	return p
}}

// passTurn lets all go on that are ready, also those whose network connections have something for them. It takes a few microseconds.
func passTurn() {
	if p := polls.Get().(*poll); p != nil {
		p.caused = false
		_ = p.raw.Read(p.cause) // fails on a closed file
		polls.Put(p)
	}
	runtime.Gosched() // what became ready last runs first, which is the caller
}

// cause adds to the event's counter, which is an event each time, and is called again when that has been noticed.
func (p *poll) cause(fd uintptr) (done bool) {
	if p.caused {
		return true
	}
	p.caused = true
	one := uint64(1)
	_, _, errno := syscall.RawSyscall(syscall.SYS_WRITE, fd, uintptr(unsafe.Pointer(&one)), unsafe.Sizeof(one))
	return errno != 0
}
