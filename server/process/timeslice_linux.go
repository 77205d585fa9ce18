package process

import (
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// threadSlice is the time slice that a playground, which shares its CPUs with its clients, requests from the kernel. The default is
// 1.4 to 3 ms. Nodes keep that default: three of them on the same CPUs write less with short slices.
//
// A Go thread runs many requests in turn, so while it waits for a CPU they all do, and so does each commit whose sync has ended. A
// thread with a shorter slice gets the CPU sooner and for less time; its share stays the same. Linux honours this since 6.12.
const threadSlice = 200 * time.Microsecond

// shortenTimeSlices sets threadSlice for all threads of the process. New threads inherit it. Failure is harmless, and a scheduling
// policy that the operator has chosen is left alone.
func shortenTimeSlices() {
	done := map[string]bool{}
	for more := true; more; { // a thread may have been started by one that was not yet done
		more = false
		threads, _ := os.ReadDir("/proc/self/task")
		for _, thread := range threads {
			if !done[thread.Name()] {
				done[thread.Name()], more = true, true
				shortenTimeSlice(thread.Name())
			}
		}
	}
}

func shortenTimeSlice(thread string) {
	id, err := strconv.Atoi(thread)
	if err != nil {
		return
	}
	if attr, err := unix.SchedGetAttr(id, 0); err == nil && attr.Policy == unix.SCHED_NORMAL {
		attr.Runtime = uint64(threadSlice)
		_ = unix.SchedSetAttr(id, attr, 0)
	}
}
