package raftsim_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/storage"
)

// A leader is paused while it confirms a follower's read, and another one is elected and writes. When the first resumes, it finds
// acknowledgements of its heartbeats and the follower's repeated request. These must not confirm a read that began after the write.
func TestPausedLeaderServesNoStaleRead(t *testing.T) {
	count := *seeds
	if testing.Short() {
		count = min(count, 2)
	}
	for n := range count {
		simulate(t, *first+n, func(c *raftsim.Cluster, w *raftsim.World) error {
			for round := range 20 {
				if err := pauseLeader(c, w, strconv.Itoa(round)); err != nil {
					return fmt.Errorf("round %d: %w", round, err)
				}
			}
			return nil
		})
	}
}

var pausedKey = []byte("k")

// pauseLeader writes value while the leader is paused, and reads at that machine while it resumes.
func pauseLeader(c *raftsim.Cluster, w *raftsim.World, value string) error {
	const pause, messageDelay = 5 * time.Second, 300 * time.Microsecond
	ctx, cancel := context.WithCancel(context.Background())
	tasks := w.NewTasks("readers")
	defer func() { cancel(); tasks.Drain() }()
	soon := func() time.Duration { return time.Duration(w.Rand().Int64N(int64(6 * messageDelay))) }
	if err := w.Run("a leader", time.Minute, func() bool { return leaderOf(c) != nil }); err != nil {
		return err
	}
	old := leaderOf(c)
	for _, m := range c.Machines() {
		if m != old {
			tasks.Go(func() { _, _ = readAt(ctx, m, true) }) // only its messages matter
		}
	}
	pauseAfter := soon()
	resume := w.Now() + pauseAfter + pause
	w.After(pauseAfter, func() { old.Stall(pause) })
	written := false
	tasks.Go(func() {
		for tasks.Sleep(ctx, time.Second); !written && ctx.Err() == nil; tasks.Sleep(ctx, 100*time.Millisecond) {
			put := []storage.Modify{{Op: storage.OpPut, CF: storage.CFRaw, Key: pausedKey, Value: []byte(value)}}
			for _, m := range c.Machines() {
				written = written || m != old && m.Raft.Write(ctx, storage.Region{ID: 1}, put, storage.WriteOptions{}) == nil
			}
		}
	})
	for range 4 {
		w.After(resume-w.Now()+soon(), func() {
			tasks.Go(func() {
				acknowledged := written
				if got, err := readAt(ctx, old, false); acknowledged && err == nil && got != value {
					w.Fail(fmt.Errorf("store %d has read %q after %q was written", old.ID, got, value))
				}
			})
		})
	}
	return errors.Join(pass(w, pause+time.Second), w.Run("the write", time.Minute, func() bool { return written }))
}

func readAt(ctx context.Context, m *raftsim.Machine, replica bool) (string, error) {
	snap, err := m.Raft.Snapshot(ctx, storage.Region{ID: 1}, storage.ReadOptions{ReplicaRead: replica})
	if err != nil {
		return "", err
	}
	raw, err := snap.Get(storage.CFRaw, pausedKey)
	value := string(raw)
	return value, errors.Join(err, snap.Close())
}
