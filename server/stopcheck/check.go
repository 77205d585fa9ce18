// Package stopcheck answers whether a process may be stopped without costing a majority.
//
// The answer is yes if the other processes have a majority of the placement drivers, and of every region with a replica in the
// process. It comes from a survey that asks each placement driver and each store now, because heartbeats can be a minute old. Only
// voters that respond, have caught up, and are not stopping themselves count. Whatever is unknown does not count.
//
// The survey reads routes that every release has, so it also works during an upgrade.
package stopcheck

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/certificate"
)

// Target lists the roles of a process.
type Target struct {
	Stores []uint64
	// Driver is the client address of its placement driver, or empty.
	Driver string
}

// Checker is safe for concurrent use. It keeps no connections open.
type Checker struct {
	cluster Cluster
	scheme  string
	http    *http.Client
}

// New returns a checker. secure is nil for a cluster without TLS.
func New(cluster Cluster, secure *certificate.Mutual) *Checker {
	transport := &http.Transport{DialTLSContext: secure.DialTLS, DisableKeepAlives: true}
	return &Checker{cluster: cluster, scheme: secure.Scheme(), http: &http.Client{Transport: transport}}
}

// Check returns nil if the target may be stopped, and otherwise the reason why not.
func (c *Checker) Check(ctx context.Context, t Target) error {
	if t.Driver != "" {
		drivers, err := c.surveyDrivers(ctx)
		if err != nil {
			return err
		}
		if drivers.without(t); drivers.spare() < 0 {
			return fmt.Errorf("the placement drivers would have no majority: %s", drivers)
		}
	}
	if len(t.Stores) == 0 {
		return nil
	}
	return c.surveyStores(ctx, func(s *survey) error { return s.check(t) })
}

// check returns an error unless the regions with a replica on the target keep their majorities without it.
func (s *survey) check(t Target) error {
	for _, id := range t.Stores {
		if st, known := s.stores[id]; !known {
			return fmt.Errorf("the placement driver does not list store %d", id)
		} else if st.err != nil {
			return fmt.Errorf("the replicas of store %d are unknown: %w", id, st.err)
		}
	}
	var example string
	endangered := 0
	for _, id := range slices.Sorted(maps.Keys(s.regions)) {
		if r := s.regions[id]; r.isOn(t.Stores) {
			if q := s.weakestQuorum(r, t); q.spare() < 0 {
				if endangered++; example == "" {
					example = fmt.Sprintf("region %d: %s", id, q)
				}
			}
		}
	}
	if endangered > 0 {
		return fmt.Errorf("%d regions would have no majority, such as %s", endangered, example)
	}
	return nil
}

// Tolerance is how many more processes may fail without costing a majority. It is -1 if one is lost already.
type Tolerance struct{ Drivers, Stores int }

// FailuresTolerated is the metric for Tolerance.
var FailuresTolerated = promauto.NewGaugeVec(prometheus.GaugeOpts{
	Name: "scree_failures_tolerated",
	Help: "Number of further placement drivers or stores that may fail without costing a majority; -1 if one is lost.",
}, []string{"of"})

var errNoRedundancy = errors.New("a region tolerates no failure")

// Tolerance surveys the whole cluster.
func (c *Checker) Tolerance(ctx context.Context) (Tolerance, error) {
	drivers, err := c.surveyDrivers(ctx)
	if err != nil {
		return Tolerance{}, err
	}
	t := Tolerance{Drivers: max(drivers.spare(), -1)}
	err = c.surveyStores(ctx, func(s *survey) error {
		if t.Stores = s.tolerance(); t.Stores < 1 {
			return errNoRedundancy
		}
		return nil
	})
	if errors.Is(err, errNoRedundancy) {
		err = nil
	}
	return t, err
}

func (s *survey) tolerance() int {
	if len(s.regions) == 0 {
		return -1
	}
	least := len(s.stores)
	for _, r := range s.regions {
		least = min(least, s.weakestQuorum(r, Target{}).spare())
	}
	return max(least, -1)
}

// catchUpPauses separate the rounds of a survey. Followers apply writes a little later than their leader, so a busy region needs a
// second round.
var catchUpPauses = []time.Duration{150 * time.Millisecond, 350 * time.Millisecond, time.Second}

// surveyStores asks the stores until judge accepts the result, or waiting for replicas cannot change it. It returns the last
// verdict.
func (c *Checker) surveyStores(ctx context.Context, judge func(*survey) error) error {
	s, err := c.newSurvey(ctx)
	if err != nil {
		return err
	}
	for round := 0; ; round++ {
		c.askStores(ctx, s)
		verdict := judge(s)
		if verdict == nil || !s.lagging || round == len(catchUpPauses) || clock.Sleep(ctx, catchUpPauses[round]) != nil {
			return verdict
		}
	}
}
