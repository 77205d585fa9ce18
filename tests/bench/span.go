package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/scree-db/scree/internal/bench/report"
)

// This file estimates how long processes would take on more cores than the machine has. They need as many threads. The CPU time
// of each moment is divided by the threads that were runnable in it. That ignores waits, memory bandwidth and contention for cache
// lines, so the estimate is a lower bound, and only that of a peer is comparable with it.

const (
	sampleInterval = time.Millisecond
	// samplesPerListing is after how many samples new threads are looked for.
	samplesPerListing = 8
)

// threadSample is the state of some processes at one moment.
type threadSample struct {
	cpu      time.Duration // since they started
	runnable int           // threads that run or wait for a core
}

// spanOf returns the estimate for the time between the first and the last sample. It is between 1/cores and all of the CPU time.
func spanOf(samples []threadSample, cores int) (e report.Estimate) {
	for i := 1; i < len(samples); i++ {
		before, after := samples[i-1], samples[i]
		used, threads := report.MillisOf(after.cpu-before.cpu), report.Millis(before.runnable+after.runnable)/2
		e.CPU += used
		e.Time += used / min(max(threads, 1), report.Millis(cores))
	}
	return e
}

// estimateSpan samples the processes while run runs.
func estimateSpan(pids []int, cores int, run func()) (report.Estimate, error) {
	s := &threadSampler{pids: pids, files: map[string]*os.File{}}
	defer s.close()
	if err := s.sample(); err != nil {
		return report.Estimate{}, err
	}
	var ended atomic.Bool
	ready, done := make(chan struct{}), make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread() // the end of the thread would kill the servers that it has started
		// Real-time priority keeps the samples regular on busy cores. It needs privileges, and is not essential.
		_ = unix.SchedSetAttr(0, &unix.SchedAttr{Policy: unix.SCHED_FIFO, Priority: 1, Flags: unix.SCHED_FLAG_RESET_ON_FORK}, 0)
		defer func() { _ = unix.SchedSetAttr(0, &unix.SchedAttr{Policy: unix.SCHED_NORMAL}, 0) }()
		close(ready)
		var err error
		for last := false; !last && err == nil; {
			_ = unix.Nanosleep(new(unix.NsecToTimespec(int64(sampleInterval))), nil) // a signal only shortens the interval
			last = ended.Load()
			err = s.sample()
		}
		done <- err
	}()
	<-ready
	run()
	ended.Store(true)
	err := <-done
	return spanOf(s.samples, cores), err
}

// threadSampler reads the states of threads from /proc.
type threadSampler struct {
	pids    []int
	files   map[string]*os.File // the open stat file of each thread, by path
	samples []threadSample
}

func (s *threadSampler) sample() error {
	if len(s.samples)%samplesPerListing == 0 {
		if err := s.findThreads(); err != nil {
			return err
		}
	}
	cpu, err := sumOver(s.pids, processCPU)
	now := threadSample{cpu: cpu}
	var text [128]byte
	for _, f := range s.files {
		n, _ := f.ReadAt(text[:], 0) // nothing if the thread has ended
		if isRunnable(text[:n]) {
			now.runnable++
		}
	}
	s.samples = append(s.samples, now)
	return err
}

// isRunnable reads the state in the beginning of a stat file. It follows the thread's name, which may contain any character.
func isRunnable(stat []byte) bool {
	return bytes.HasPrefix(stat[bytes.LastIndexByte(stat, ')')+1:], []byte(" R"))
}

func (s *threadSampler) findThreads() error {
	for _, pid := range s.pids {
		dir := fmt.Sprintf("/proc/%d/task/", pid)
		threads, err := os.ReadDir(dir)
		if err != nil {
			return err
		}
		for _, t := range threads {
			path := dir + t.Name() + "/stat"
			if s.files[path] != nil {
				continue
			}
			if f, err := os.Open(path); err == nil {
				s.files[path] = f
			} else if !errors.Is(err, os.ErrNotExist) && !errors.Is(err, unix.ESRCH) {
				return err
			}
		}
	}
	return nil
}

func (s *threadSampler) close() {
	for _, f := range s.files {
		f.Close()
	}
}
