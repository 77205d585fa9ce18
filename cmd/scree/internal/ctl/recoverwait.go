package ctl

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/pdclient"
)

// recoveryReportPolls is the number of polls after which a recovery that has not ended reports the keys that it waits for.
const recoveryReportPolls = int(10 * time.Second / recoveryPollInterval)

// awaitRecovery waits until an unsafe recovery is done, and reports each new reason why it is not.
func (a *Admin) awaitRecovery(ctx context.Context) (pdclient.Rescue, error) {
	reported := ""
	for polls := 1; ; polls++ {
		status, err := a.PD.RescueStatus(ctx)
		if err != nil || status.Done {
			return status, err
		}
		what := reported
		switch {
		case len(status.Missing) > 0:
			what = fmt.Sprintf("stores %v, which may hold affected regions: start them, or list them as lost too", status.Missing)
		case status.AwaitsLeases:
			what, polls = "the schema leases of gateways to expire, at most 20 seconds", 0
		case polls%recoveryReportPolls == 0:
			if what, err = a.unrecoveredRanges(ctx); err != nil {
				return status, err
			}
		}
		if what != reported {
			a.Notify("waiting for " + what)
		}
		reported = what
		if err := clock.Sleep(ctx, recoveryPollInterval); err != nil {
			return status, err
		}
	}
}

// unrecoveredRanges describes the key ranges that have no region with a known leader. It cannot name tables, because the schema may
// be in one of them.
func (a *Admin) unrecoveredRanges(ctx context.Context) (string, error) {
	const pageSize, shown = 1024, 5
	var (
		holes []string
		next  []byte
	)
	add := func(start, end []byte) {
		holes = append(holes, fmt.Sprintf("[%q, %q)", decodedBound(start), decodedBound(end)))
	}
	for {
		page, err := a.PD.ScanRegions(ctx, next, nil, pageSize)
		if err != nil {
			return "", err
		}
		if len(page) == 0 {
			add(next, nil)
			break
		}
		for _, r := range page {
			if bytes.Compare(next, r.Region.StartKey) < 0 {
				add(next, r.Region.StartKey)
			}
			next = r.Region.EndKey
		}
		if len(next) == 0 {
			break
		}
	}
	if len(holes) == 0 {
		return "regions to regain a majority; those without a surviving replica are created again after 30 seconds", nil
	}
	return fmt.Sprintf("leaders of %d key ranges, such as %s. If this lasts, search the logs of the stores for \"unsafe recovery\", "+
		"stop a store whose replicas cannot go on, and list it as lost too", len(holes),
		strings.Join(holes[:min(len(holes), shown)], " ")), nil
}
