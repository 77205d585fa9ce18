package main

import (
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
)

const raftSyncsMetric = "tikv_raftstore_append_log_duration_seconds_count"

// budgeted is a cluster of processes that records what each transaction of a run costs.
type budgeted struct {
	replicated
	lines []string
}

// clusterUsage holds the counters of a cluster since its start.
type clusterUsage struct {
	processes workShares
	syncs     float64 // of raft logs
}

func (b *budgeted) usage(ctx context.Context) (u clusterUsage, err error) {
	for _, address := range b.storeStatusAddresses() {
		page, err := httpGet(ctx, b.metricsURL(address))
		if err != nil {
			return u, err
		}
		for line := range strings.Lines(page) {
			if strings.HasPrefix(line, raftSyncsMetric) {
				n, err := strconv.ParseFloat(strings.Fields(line)[1], 64)
				if err != nil {
					return u, fmt.Errorf("metric %s: %w", raftSyncsMetric, err)
				}
				u.syncs += n
			}
		}
	}
	u.processes, err = b.work()
	return u, err
}

// record calls run, and adds a line with its costs per transaction.
func (b *budgeted) record(ctx context.Context, label string, run func() (result, error)) (result, error) {
	before, err := b.usage(ctx)
	if err != nil {
		return result{}, err
	}
	r, err := run()
	if err != nil {
		return r, err
	}
	after, err := b.usage(ctx)
	if err != nil {
		return r, err
	}
	used := after.processes.plus(before.processes, -1)
	pd, stores, gateway, all := used[0], used[1:len(used)-1].total(), used[len(used)-1], used.total()
	millis := func(w work) float64 { return float64(w.cpu) / float64(time.Millisecond) / r.transactions }
	b.lines = append(b.lines, fmt.Sprintf("| %s | %.3f | %.3f | %.3f | %.1f | %.1f | %.2f |\n", label,
		millis(gateway), millis(stores), millis(pd),
		float64(all.writes)/r.transactions, float64(all.wakeups)/r.transactions, (after.syncs-before.syncs)/r.transactions))
	return r, nil
}

func (b *budgeted) report(w io.Writer) error {
	_, err := io.WriteString(w, "\n| per transaction | size | connections | gateway, CPU ms | stores | placement driver | "+
		"write calls | wake-ups | raft log syncs |\n| ---"+strings.Repeat(" | ---:", 8)+" |\n"+strings.Join(b.lines, ""))
	return err
}
