package pd

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/server/pd/schedule"
)

// This file changes and stores the administrator's instructions for scheduling. Each change is durable before it takes effect, so
// the next leader continues with it.

// keySteering holds the schedule.Steering as JSON.
const keySteering = keyRoot + "steering"

// allSchedulers is PD's name for all schedulers together. It does not include the checkers.
const allSchedulers = "all"

// notFoundError is a message that is answered with 404.
type notFoundError string

func (e notFoundError) Error() string      { return string(e) }
func (notFoundError) Is(target error) bool { return target == errNotFound }

// loadJSON decodes the record under key into doc. It leaves doc unchanged if there is none.
func loadJSON(ctx context.Context, state State, key string, doc any) error {
	pairs, err := state.Load(ctx, key)
	if err != nil || len(pairs) == 0 || pairs[0].Key != key {
		return err
	}
	if err := json.Unmarshal(pairs[0].Value, doc); err != nil {
		return fmt.Errorf("stored %s: %w", key, err)
	}
	return nil
}

func saveJSON(ctx context.Context, state State, key string, doc any) error {
	value, err := json.Marshal(doc)
	if err != nil {
		return err
	}
	return state.Save(ctx, Pair{key, value})
}

func (c *Core) loadSteering(ctx context.Context) error {
	var s schedule.Steering
	err := loadJSON(ctx, c.state, keySteering, &s)
	c.scheduler.Steer(s)
	return err
}

// Steering returns the instructions that are in effect.
func (c *Core) Steering() schedule.Steering {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.currentSteering()
}

// currentSteering returns a copy of the instructions, without removed stores and ended pauses. The caller holds the lock.
func (c *Core) currentSteering() schedule.Steering {
	stored := c.scheduler.Steering()
	s := schedule.Steering{Pauses: make(map[string]schedule.Pause)}
	for _, id := range stored.Evicted {
		if store := c.stores[id]; store != nil && store.Meta.State != metapb.StoreState_Tombstone {
			s.Evicted = append(s.Evicted, id)
		}
	}
	maps.Copy(s.Pauses, stored.Pauses)
	maps.DeleteFunc(s.Pauses, func(name string, _ schedule.Pause) bool {
		return !stored.IsPaused(name, c.now()) || name == schedule.EvictLeader && len(s.Evicted) == 0
	})
	return s
}

// steer applies change to the instructions, stores the result and puts it into effect.
func (c *Core) steer(ctx context.Context, change func(*schedule.Steering) error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.currentSteering()
	if err := change(&s); err != nil {
		return err
	}
	if err := saveJSON(ctx, c.state, keySteering, s); err != nil {
		return err
	}
	c.scheduler.Steer(s)
	return nil
}

// PauseScheduling pauses a scheduler, a checker or all schedulers for the duration d from now. A duration of 0 resumes them.
func (c *Core) PauseScheduling(ctx context.Context, name string, d time.Duration) error {
	return c.steer(ctx, func(s *schedule.Steering) error {
		names := []string{name}
		if known := append(s.Schedulers(), schedule.Checkers()...); name == allSchedulers {
			names = s.Schedulers()
		} else if !slices.Contains(known, name) {
			return notFoundError(fmt.Sprintf("scheduler not found: %q; want all, %s", name, strings.Join(known, ", ")))
		}
		for _, name := range names {
			delete(s.Pauses, name)
			if d > 0 {
				s.Pauses[name] = schedule.Pause{PausedAt: c.now(), ResumeAt: c.now().Add(d)}
			}
		}
		return nil
	})
}

// EvictLeaders moves all leaders off a store, and assigns it none until AdmitLeaders is called.
func (c *Core) EvictLeaders(ctx context.Context, store uint64) error {
	return c.steer(ctx, func(s *schedule.Steering) error {
		if _, err := c.member(store); err != nil {
			return err
		}
		if !c.anotherMayLead(store, s.Evicted) {
			return fmt.Errorf("cannot evict the leaders of store %d: no other store may lead", store)
		}
		s.Evicted = slices.Compact(slices.Sorted(slices.Values(append(s.Evicted, store))))
		return nil
	})
}

// AdmitLeaders undoes EvictLeaders for a store, or for all stores if store is 0.
func (c *Core) AdmitLeaders(ctx context.Context, store uint64) error {
	return c.steer(ctx, func(s *schedule.Steering) error {
		before := len(s.Evicted)
		s.Evicted = slices.DeleteFunc(s.Evicted, func(id uint64) bool { return id == store || store == 0 })
		switch {
		case len(s.Evicted) < before:
			return nil
		case store == 0:
			return notFoundError("scheduler not found: no store has its leaders evicted")
		}
		return notFoundError(fmt.Sprintf("scheduler not found: the leaders of store %d are not evicted", store))
	})
}

// Operators returns the running operators, ordered by region ID.
func (c *Core) Operators() []schedule.Running {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.scheduler.Running(c.view())
}
