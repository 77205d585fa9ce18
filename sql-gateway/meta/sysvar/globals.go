package sysvar

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"

	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
)

// Options of Globals.
type Options struct {
	// Fixed are values of this gateway's own, which hold where none is stored.
	Fixed map[string]string
	// Store keeps values for all gateways.
	Store Store
	// SetGC stores a setting of the garbage collection. Show tells of its value.
	SetGC func(ctx context.Context, name, val string) error
	// Check refuses values that this gateway cannot have; nil: there are none.
	Check func(name, val string) error
	// Changed is called with each new value, in the order of the changes.
	Changed func(name, val string)
}

// Store keeps global variables for all gateways; coordination.Member does.
type Store interface {
	SetVariables(ctx context.Context, values map[string]string) error
	ResetVariables(ctx context.Context, names ...string) error
}

// Globals are the values that new sessions begin with. SET GLOBAL stores them in the cluster, and all gateways follow.
type Globals struct {
	opts   Options
	base   map[string]string                 // what holds where nothing is stored
	vals   atomic.Pointer[map[string]string] // a change replaces the map, which is never written to
	mu     sync.Mutex                        // held by changes
	stored map[string]coordination.Variable  // those in force
}

// NewGlobals starts with the defaults.
func NewGlobals(opts Options) *Globals {
	base := make(map[string]string, len(definitions))
	for name, d := range definitions {
		base[name] = d.Default
	}
	maps.Copy(base, opts.Fixed)
	g := &Globals{opts: opts, base: base}
	g.vals.Store(&base)
	return g
}

// Get returns a value; ok is false if the variable is unknown and was never set.
func (g *Globals) Get(name string) (val string, ok bool) {
	val, ok = (*g.vals.Load())[name]
	return val, ok
}

func (g *Globals) text(name string) string { return (*g.vals.Load())[name] }

// On reports whether a switch is on.
func (g *Globals) On(name string) bool { return (*g.vals.Load())[name] == "ON" }

// Int returns a value that was checked to be a number.
func (g *Globals) Int(name string) int64 { return toInt(g.text(name)) }

// All returns all values, by name. They are shared: do not write to them.
func (g *Globals) All() map[string]string { return *g.vals.Load() }

// set stores a checked value, and what is linked with it, for all gateways or for this one alone.
func (g *Globals) set(ctx context.Context, d *Definition, val string, to target) error {
	if d.gc {
		return g.opts.SetGC(ctx, d.Name, val)
	}
	if g.opts.Check != nil {
		if err := g.opts.Check(d.Name, val); err != nil {
			return err
		}
	}
	vals := linked(d.Name, val, g.text)
	vals[d.Name] = val
	if to == forGlobal {
		return g.opts.Store.SetVariables(ctx, vals)
	}
	g.Show(vals)
	return nil
}

// reset removes a stored value: SET GLOBAL name = DEFAULT.
func (g *Globals) reset(ctx context.Context, name string) error {
	names := []string{name}
	for other := range linked(name, "", g.text) {
		names = append(names, other)
	}
	return g.opts.Store.ResetVariables(ctx, names...)
}

// Show gives variables checked values in this gateway, until it ends or others are stored.
func (g *Globals) Show(vals map[string]string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.change(vals)
}

// Follow puts stored variables in force.
func (g *Globals) Follow(stored map[string]coordination.Variable) {
	g.mu.Lock()
	defer g.mu.Unlock()
	changed := make(map[string]string)
	now := make(map[string]coordination.Variable, len(stored))
	for name, v := range stored {
		val, ok := usable(name, v.Value)
		if !ok {
			continue
		}
		now[name] = v
		if g.stored[name].Revision != v.Revision {
			changed[name] = val
		}
	}
	for name := range g.stored {
		if _, still := now[name]; !still {
			changed[name] = g.base[name]
		}
	}
	g.stored = now
	g.change(changed)
}

// change replaces the values that differ. The caller holds mu.
func (g *Globals) change(to map[string]string) {
	old := g.All()
	var vals map[string]string
	for name, val := range to {
		if had, ok := old[name]; ok && had == val {
			continue
		}
		if vals == nil {
			vals = maps.Clone(old)
		}
		vals[name] = val
	}
	if vals == nil {
		return
	}
	g.vals.Store(&vals)
	for name, val := range to {
		if g.opts.Changed != nil && old[name] != val {
			g.opts.Changed(name, val)
		}
	}
}

// usable checks a stored value: a gateway of another release may have stored it.
func usable(name, val string) (string, bool) {
	d, known := Lookup(name)
	if !known || d.CheckScope(true) != nil {
		return "", false
	}
	val, _, err := d.Check(val)
	return val, err == nil
}
