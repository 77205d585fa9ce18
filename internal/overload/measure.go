package overload

import (
	"runtime/metrics"
	"syscall"
	"time"

	"github.com/scree-db/scree/internal/yield"
)

// Sample describes the load of the process during a short period.
type Sample struct {
	// Delay is the time that a message would take to reach its handler: from a timer, through the network poller, to a goroutine.
	Delay time.Duration
	// Elapsed is the length of the period, and CPU the time that the process has computed in it.
	Elapsed, CPU time.Duration
}

// Measure sleeps for pause, and returns a sample of that time.
func Measure(pause time.Duration) Sample {
	begin, used := time.Now(), cpuTime()
	time.Sleep(pause)
	yield.Now()
	elapsed := time.Since(begin)
	return Sample{Delay: elapsed - pause, Elapsed: elapsed, CPU: cpuTime() - used}
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // it fails only for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// IsShortOfMemory reports whether the live heap takes more than three quarters of the runtime's memory limit, as of the last
// garbage collection. A server's caches shrink from there on.
func IsShortOfMemory() bool {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/gomemlimit:bytes"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64() > samples[1].Value.Uint64()/4*3
}
