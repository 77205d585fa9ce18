// Package stopcheck answers whether a process may be stopped without costing a majority.
//
// The answer is yes if the other processes have a majority of the placement drivers, and of every region with a replica in the
// process. It comes from a survey that asks each placement driver and each store now, because heartbeats can be a minute old. Only
// voters that respond, have caught up, and are not stopping themselves count. Whatever is unknown does not count.
//
// Some groups have no voter to spare even when all is well: a region with one replica, or a cluster of one node. Waiting cannot
// help them, so the answer is yes, with a warning, once all their other voters count and the cluster is not about to add one.
package stopcheck

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/overload"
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

// Check returns an error unless the target may be stopped. The warning, if any, says what is unavailable while it is stopped.
func (c *Checker) Check(ctx context.Context, t Target) (warning string, err error) {
	var outages []string
	if t.Driver != "" {
		lost, err := c.checkDrivers(ctx, t)
		if err != nil {
			return "", err
		}
		if lost {
			outages = append(outages, "the placement drivers")
		}
	}
	if len(t.Stores) > 0 {
		lost, err := c.checkRegions(ctx, t)
		if err != nil {
			return "", err
		}
		if lost > 0 {
			outages = append(outages, fmt.Sprint(lost, " regions"))
		}
	}
	if len(outages) == 0 {
		return "", nil
	}
	return strings.Join(outages, " and ") + " have no voter to spare, and are unavailable while it is stopped", nil
}

// checkDrivers is Check for the placement drivers. It reports whether they lose their majority.
func (c *Checker) checkDrivers(ctx context.Context, t Target) (lost bool, err error) {
	drivers, err := c.surveyDrivers(ctx)
	if err != nil {
		return false, err
	}
	if drivers.without(t); drivers.spare() >= 0 {
		return false, nil
	}
	// Two separate placement drivers are a step in the replacement of a third. Nodes add members until there are three.
	final := len(drivers) == 1
	if len(t.Stores) > 0 && drivers.lacksRedundancy() {
		s, err := c.newSurvey(ctx)
		if err != nil {
			return false, err
		}
		final = 1+len(s.otherStores(t)) < tolerantVoters
	}
	if !final || !drivers.lacksRedundancy() {
		return false, fmt.Errorf("the placement drivers would have no majority: %s", drivers)
	}
	return true, nil
}

// checkRegions is Check for the regions. It returns how many lose their majority.
func (c *Checker) checkRegions(ctx context.Context, t Target) (lost int, err error) {
	var others []uint64
	var small endangered
	judge := func(s *survey) (err error) {
		others = s.otherStores(t)
		small, err = s.check(t)
		return err
	}
	if err := c.surveyStores(ctx, judge); err != nil || small.regions == 0 {
		return 0, err
	}
	for _, id := range others {
		asking, cancel := context.WithTimeout(ctx, overload.Stretch(requestTimeout))
		missing, err := c.cluster.MissingReplicas(asking, id)
		cancel()
		if err != nil {
			return 0, fmt.Errorf("%w; it is unknown whether voters are being added: %w", small.err(), err)
		}
		if missing > 0 {
			return 0, fmt.Errorf("%w; store %d is yet to get replicas", small.err(), id)
		}
	}
	// A voter that was added after the first survey need not have caught up.
	err = c.surveyStores(ctx, judge)
	return small.regions, err
}

// check returns an error if a region would lose its majority without the target. It excepts and returns those that lack redundancy.
func (s *survey) check(t Target) (small endangered, err error) {
	for _, id := range t.Stores {
		if st, known := s.stores[id]; !known {
			return small, fmt.Errorf("the placement driver does not list store %d", id)
		} else if st.err != nil {
			return small, fmt.Errorf("the replicas of store %d are unknown: %w", id, st.err)
		}
	}
	var degraded endangered
	for _, id := range slices.Sorted(maps.Keys(s.regions)) {
		if r := s.regions[id]; r.isOn(t.Stores) {
			if q := s.weakestQuorum(r, t); q.lacksRedundancy() {
				small.add(id, q)
			} else if q.spare() < 0 {
				degraded.add(id, q)
			}
		}
	}
	return small, degraded.err()
}

// endangered counts regions that would have no majority.
type endangered struct {
	regions int
	example string
}

func (e *endangered) add(id uint64, q quorum) {
	if e.regions++; e.example == "" {
		e.example = fmt.Sprintf("region %d: %s", id, q)
	}
}

// err returns nil if there is no such region.
func (e endangered) err() error {
	if e.regions == 0 {
		return nil
	}
	return fmt.Errorf("%d regions would have no majority, such as %s", e.regions, e.example)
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
