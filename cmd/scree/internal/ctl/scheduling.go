package ctl

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/pdclient"
)

// Operators lists the running operators.
func (a *Admin) Operators(ctx context.Context) (*Table, error) {
	list, err := a.PD.Operators(ctx)
	t := &Table{Columns: []string{"region", "operator", "running_for", "step", "reason"}}
	for _, op := range list {
		t.add(op.Region, op.Desc, max(time.Since(op.Created), 0).Round(time.Second).String(), op.Step, op.Reason)
	}
	return t, err
}

// Schedulers lists the schedulers and checkers with their state.
func (a *Admin) Schedulers(ctx context.Context) (*Table, error) {
	list, err := a.PD.Schedulers(ctx)
	t := &Table{Columns: []string{"name", "state", "resumes_at", "stores"}}
	for _, s := range list {
		state, until := "running", ""
		if !s.ResumeAt.IsZero() {
			state, until = "paused", s.ResumeAt.UTC().Format(time.DateTime)+" UTC"
		}
		t.add(s.Name, state, until, strings.ReplaceAll(strings.Trim(fmt.Sprint(s.Stores), "[]"), " ", ","))
	}
	return t, err
}

// Pause pauses schedulers and checkers for d, or resumes them if d is 0.
func (a *Admin) Pause(ctx context.Context, names []string, d time.Duration) (*Table, error) {
	for _, name := range names {
		if err := a.PD.PauseScheduler(ctx, name, d); err != nil {
			return nil, err
		}
	}
	return a.Schedulers(ctx)
}

const (
	evictionPoll = 250 * time.Millisecond
	// evictionPatience is how long no leader may move before EvictLeaders gives up. A patrol of all regions takes up to a minute.
	evictionPatience = 75 * time.Second
)

// EvictLeaders moves all leaders off a store and waits until it has none. The eviction stays in effect if waiting fails.
func (a *Admin) EvictLeaders(ctx context.Context, store uint64) (*Table, error) {
	if err := a.PD.EvictLeaders(ctx, store); err != nil {
		return nil, err
	}
	if err := a.awaitEviction(ctx, store); err != nil {
		return nil, fmt.Errorf("%w; the eviction continues until: scree ctl evict-leaders %d --cancel", err, store)
	}
	return a.Schedulers(ctx)
}

func (a *Admin) awaitEviction(ctx context.Context, store uint64) error {
	schedulers, err := a.PD.Schedulers(ctx)
	if err != nil {
		return err
	}
	isPaused := func(s pdclient.Scheduler) bool {
		return s.Name == pdclient.EvictLeaderScheduler && !s.ResumeAt.IsZero()
	}
	if slices.ContainsFunc(schedulers, isPaused) {
		return fmt.Errorf("%s is paused", pdclient.EvictLeaderScheduler)
	}
	for least, since := int64(math.MaxInt64), time.Now(); ; {
		leaders, err := a.leadersOn(ctx, store)
		switch {
		case err == nil && leaders == 0:
			return nil
		case err == nil && leaders < least:
			least, since = leaders, time.Now()
			a.Notify(fmt.Sprintf("store %d leads %d regions", store, leaders))
		case time.Since(since) < evictionPatience: // this also outlasts an election of the placement drivers
		case err != nil:
			return err
		default:
			return fmt.Errorf("store %d still leads %d regions: they have no other replica that is up to date and may lead", store, leaders)
		}
		if err := clock.Sleep(ctx, evictionPoll); err != nil {
			return err
		}
	}
}

// leadersOn counts the regions that a store leads. A new placement driver leader does not know the leaders at first, so regions on
// the store without a known leader count too.
func (a *Admin) leadersOn(ctx context.Context, store uint64) (int64, error) {
	unknown, err := a.PD.LeaderlessRegions(ctx, store)
	if err != nil {
		return 0, err
	}
	stores, err := a.PD.StoreInfos(ctx)
	if i := slices.IndexFunc(stores, func(s pdhttp.StoreInfo) bool { return uint64(s.Store.ID) == store }); i >= 0 {
		return stores[i].Status.LeaderCount + int64(unknown), nil
	}
	return 0, err
}

// AdmitLeaders undoes EvictLeaders.
func (a *Admin) AdmitLeaders(ctx context.Context, store uint64) (*Table, error) {
	if err := a.PD.AdmitLeaders(ctx, store); err != nil {
		return nil, err
	}
	return a.Schedulers(ctx)
}
