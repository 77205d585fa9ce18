package pdclient

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Operator is a running change of a region.
type Operator struct {
	Region  uint64    `json:"region_id"`
	Desc    string    `json:"desc"`
	Kind    string    `json:"kind"`
	Brief   string    `json:"brief"`
	Reason  string    `json:"reason"`
	Step    string    `json:"step"`
	Created time.Time `json:"create_time"`
}

// Operators returns the running operators, ordered by region ID.
func (c *Client) Operators(ctx context.Context) (list []Operator, err error) {
	err = c.exchange(ctx, http.MethodGet, "operators", url.Values{"object": {"1"}}, nil, &list)
	return list, err
}

// Scheduler is the state of a scheduler or a checker.
type Scheduler struct {
	Name string `json:"name"`
	// ResumeAt is the end of its pause. It is zero unless the scheduler is paused.
	ResumeAt time.Time `json:"resume_at,omitzero"`
	// Stores are the stores of EvictLeaderScheduler, in ascending order.
	Stores []uint64 `json:"stores,omitempty"`
}

// EvictLeaderScheduler is the scheduler that keeps leaders off stores.
const EvictLeaderScheduler = "evict-leader-scheduler"

// checkerSuffix ends the name of a checker. PD's paths omit it.
const checkerSuffix = "-checker"

// Schedulers returns the schedulers, followed by the checkers.
func (c *Client) Schedulers(ctx context.Context) ([]Scheduler, error) {
	var names []string
	if err := c.exchange(ctx, http.MethodGet, "schedulers", nil, nil, &names); err != nil {
		return nil, err
	}
	var paused []Scheduler
	query := url.Values{"status": {"paused"}, "timestamp": {"true"}}
	if err := c.exchange(ctx, http.MethodGet, "schedulers", query, nil, &paused); err != nil {
		return nil, err
	}
	var list []Scheduler
	for _, name := range names {
		s := Scheduler{Name: name}
		if i := slices.IndexFunc(paused, func(p Scheduler) bool { return p.Name == name }); i >= 0 {
			s = paused[i]
		}
		if name == EvictLeaderScheduler {
			var config struct {
				Ranges map[uint64]any `json:"store-id-ranges"`
			}
			if err := c.exchange(ctx, http.MethodGet, "scheduler-config/"+name+"/list", nil, nil, &config); err != nil {
				return nil, err
			}
			s.Stores = slices.Sorted(maps.Keys(config.Ranges))
		}
		list = append(list, s)
	}
	for _, name := range []string{"merge", "replica", "rule", "split"} {
		s := Scheduler{Name: name + checkerSuffix}
		if err := c.exchange(ctx, http.MethodGet, "checker/"+name, nil, nil, &s); err != nil {
			return nil, err
		}
		list = append(list, s)
	}
	return list, nil
}

// PauseScheduler pauses a scheduler, a checker or "all" schedulers for d, rounded up to seconds. A duration of 0 resumes them.
func (c *Client) PauseScheduler(ctx context.Context, name string, d time.Duration) error {
	path := "schedulers/" + url.PathEscape(name)
	if checker, ok := strings.CutSuffix(name, checkerSuffix); ok {
		path = "checker/" + url.PathEscape(checker)
	}
	seconds := int64(d / time.Second)
	if d%time.Second > 0 {
		seconds++
	}
	return c.exchange(ctx, http.MethodPost, path, nil, map[string]int64{"delay": seconds}, nil)
}

// EvictLeaders starts to move all leaders off a store. The store receives none until AdmitLeaders is called.
func (c *Client) EvictLeaders(ctx context.Context, store uint64) error {
	return c.exchange(ctx, http.MethodPost, "schedulers", nil, map[string]any{"name": EvictLeaderScheduler, "store_id": store}, nil)
}

// AdmitLeaders undoes EvictLeaders.
func (c *Client) AdmitLeaders(ctx context.Context, store uint64) error {
	return c.exchange(ctx, http.MethodDelete, fmt.Sprintf("schedulers/%s-%d", EvictLeaderScheduler, store), nil, nil, nil)
}
