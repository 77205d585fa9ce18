package sysvar

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Options configures Globals.
type Options struct {
	// Fixed overrides defaults on this gateway. Values stored in the cluster take precedence.
	Fixed map[string]string
	// Store persists values for all gateways.
	Store Store
	// SetGC stores a garbage collection setting. The owner reports the resulting value through Show.
	SetGC func(ctx context.Context, name, val string) error
	// Collations stores the default collations.
	Collations CollationStore
	// Check, if not nil, rejects values that this gateway does not support.
	Check func(ctx context.Context, name, val string) error
	// Changed, if not nil, is called for each new value, in the order of the changes. It runs under the mutex of Globals.
	Changed func(name, val string)
	// Derive, if not nil, updates read-only variables that depend on others before a change is published, under the mutex.
	Derive func(vals map[string]string)
}

// Store persists global variables for all gateways. coordination.Member implements it.
type Store interface {
	SetVariables(ctx context.Context, values map[string]string) error
	ResetVariables(ctx context.Context, names ...string) error
}

// CollationStore keeps the default collations with the schema. catalog.Catalog implements it.
type CollationStore interface {
	// KeepCollations is called with the current defaults before they change.
	KeepCollations(ctx context.Context, now schema.CollationDefaults) error
	// SetDefaultCollations stores scree_default_collations. The owner reports the result through Globals.SetDefaults.
	SetDefaultCollations(ctx context.Context, name string) error
}

// Globals holds the global variable values, with which new sessions start. SET GLOBAL stores a value in the cluster, and every
// gateway applies it through Follow.
//
// All sessions of a gateway share one Globals. Readers load vals without locking. Writers hold mu and replace the whole map, so a
// published map never changes.
type Globals struct {
	opts   Options
	base   map[string]string                 // the values that apply unless others are stored
	vals   atomic.Pointer[map[string]string] // the current values; copy-on-write
	mu     sync.Mutex                        // serializes changes and guards base and stored
	stored map[string]coordination.Variable  // the stored values that were last applied
}

// NewGlobals returns Globals with the default values and Options.Fixed.
func NewGlobals(opts Options) *Globals {
	base := baseValues(nil, opts.Fixed)
	g := &Globals{opts: opts, base: base}
	g.vals.Store(&base)
	return g
}

// baseValues returns a new map of all variables. fixed overrides defaults, which overrides the defaults of the definitions.
func baseValues(defaults, fixed map[string]string) map[string]string {
	base := make(map[string]string, len(definitions))
	for name, d := range definitions {
		base[name] = d.Default
	}
	maps.Copy(base, defaults)
	maps.Copy(base, fixed)
	return base
}

// SetDefaults replaces the defaults of some variables, and undoes the previous call. Values that are stored in the cluster keep
// their precedence. A new session sees either all of the changes or none.
func (g *Globals) SetDefaults(defaults map[string]string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	base, changed := baseValues(defaults, g.opts.Fixed), make(map[string]string)
	for name, val := range base {
		if _, stored := g.stored[name]; !stored && val != g.base[name] {
			changed[name] = val
		}
	}
	g.base = base
	g.change(changed)
}

// Get returns a value; ok is false if the variable is unknown and was never set.
func (g *Globals) Get(name string) (val string, ok bool) {
	val, ok = (*g.vals.Load())[name]
	return val, ok
}

func (g *Globals) text(name string) string { return (*g.vals.Load())[name] }

// On reports whether a boolean variable is ON.
func (g *Globals) On(name string) bool { return (*g.vals.Load())[name] == "ON" }

// Int returns the value of a numeric variable.
func (g *Globals) Int(name string) int64 { return toInt(g.text(name)) }

// All returns all values by name. The map is shared and must not be modified.
func (g *Globals) All() map[string]string { return *g.vals.Load() }

// set sets a validated value and its linked variables, either for all gateways or for this one only.
func (g *Globals) set(ctx context.Context, d *Definition, val string, to dialect.Scope) error {
	if d.gc {
		return g.opts.SetGC(ctx, d.Name, val)
	}
	if d.Name == schema.DefaultCollations && to != dialect.ForGlobal {
		return sqlerr.NotSupported("%s for a single gateway", d.Name)
	}
	if err := g.keepCollations(ctx, d.Name); err != nil {
		return err
	}
	if d.Name == schema.DefaultCollations {
		return g.opts.Collations.SetDefaultCollations(ctx, val)
	}
	if g.opts.Check != nil {
		if err := g.opts.Check(ctx, d.Name, val); err != nil {
			return err
		}
	}
	vals := linked(d.Name, val, g.text)
	vals[d.Name] = val
	if to == dialect.ForGlobal {
		return g.opts.Store.SetVariables(ctx, vals)
	}
	g.Show(vals)
	return nil
}

// keepCollations lets existing views and stored programs keep their collations when a variable changes.
func (g *Globals) keepCollations(ctx context.Context, name string) error {
	if name != schema.DefaultCollations && name != schema.UTF8MB4Collation {
		return nil
	}
	return g.opts.Collations.KeepCollations(ctx, g.Collations())
}

// Collations returns the default collations.
func (g *Globals) Collations() schema.CollationDefaults { return schema.CollationDefaultsOf(g.text) }

// reset removes the stored value of a variable and its linked variables: SET GLOBAL name = DEFAULT.
func (g *Globals) reset(ctx context.Context, name string) error {
	if err := g.keepCollations(ctx, name); err != nil {
		return err
	}
	names := []string{name}
	for other := range linked(name, "", g.text) {
		names = append(names, other)
	}
	return g.opts.Store.ResetVariables(ctx, names...)
}

// Show sets validated values on this gateway only. They last until the gateway stops or a new value is stored.
func (g *Globals) Show(vals map[string]string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.change(vals)
}

// Follow applies the variables stored in the cluster. stored is the complete set: a variable that is no longer in it reverts to its
// default.
func (g *Globals) Follow(stored map[string]coordination.Variable) {
	g.mu.Lock()
	defer g.mu.Unlock()
	changed := make(map[string]string)
	now := make(map[string]coordination.Variable, len(stored))
	for name, v := range stored {
		val, ok := validateStored(name, v.Value)
		if !ok {
			continue
		}
		now[name] = v
		if g.stored[name] != v {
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

// change publishes the values that differ from the current ones, and calls Options.Changed for them. The caller must hold mu.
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
	if g.opts.Derive != nil {
		g.opts.Derive(vals)
	}
	g.vals.Store(&vals)
	for name, val := range to {
		if g.opts.Changed != nil && old[name] != val {
			g.opts.Changed(name, val)
		}
	}
}

// validateStored checks a stored value and returns it in canonical form. A gateway of another release may have stored a variable or
// value that this release does not support: sessions then have, and show, the default. A list keeps its supported names,
// unless this release knows none of its names.
func validateStored(name, val string) (string, bool) {
	d, known := Lookup(name)
	if !known || d.CheckScope(true) != nil {
		return "", false
	}
	if d.isList {
		known = false
		names := slices.DeleteFunc(strings.Split(val, ","), func(item string) bool {
			_, _, err := d.Check(item)
			known = known || err == nil || IsRefusal(err)
			return err != nil
		})
		if !known {
			return "", false
		}
		val = strings.Join(names, ",")
	}
	val, _, err := d.Check(val)
	return val, err == nil
}
