package main

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// replicatedEngine is the engine of -analytics on three replicas. Its CPU time and memory are those of all its processes.
type replicatedEngine struct {
	*screeEngine
	cluster *deployment
}

func newReplicatedEngine(o *options, database, parent string) (*replicatedEngine, error) {
	d, err := newDeployment(o, o.topology, parent)
	return &replicatedEngine{screeEngine: &screeEngine{server: d, database: database}, cluster: d}, err
}

func (e *replicatedEngine) start(ctx context.Context) error {
	if err := e.screeEngine.start(ctx); err != nil {
		return err
	}
	if err := e.cluster.awaitStores(ctx); err != nil {
		return err
	}
	return e.cluster.awaitReplicas(ctx)
}

func (e *replicatedEngine) pids() []int { return pidsOf(e.cluster.processes()) }

// sumOver adds up a measure of several processes.
func sumOver[T ~int64](pids []int, measure func(pid int) (T, error)) (sum T, err error) {
	for _, pid := range pids {
		v, err := measure(pid)
		if err != nil {
			return 0, err
		}
		sum += v
	}
	return sum, nil
}

// processCPU reads the CPU clock of a process. Unlike /proc it has nanoseconds, and includes threads that have ended.
func processCPU(pid int) (time.Duration, error) {
	var t unix.Timespec
	if err := unix.ClockGettime(int32(^pid<<3|2), &t); err != nil { // the result of clock_getcpuclockid(3) on Linux
		return 0, fmt.Errorf("CPU time of process %d: %w", pid, err)
	}
	return time.Duration(t.Nano()), nil
}
