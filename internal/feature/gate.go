package feature

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
)

// Header is the gRPC metadata key under which the placement driver sends the cluster version with the list of stores.
const Header = "scree-cluster-version"

// Gate is the cluster version as far as one process knows it. It is safe for concurrent use. A nil Gate has all features active;
// it stands for a cluster that lives in the memory of this process.
type Gate struct {
	version atomic.Uint32
	refresh func(context.Context) error
}

// NewGate returns a gate at version v. refresh, which may be nil, asks the placement driver and calls Advance.
func NewGate(v Version, refresh func(context.Context) error) *Gate {
	g := &Gate{refresh: refresh}
	g.Advance(v)
	return g
}

// Version returns the cluster version.
func (g *Gate) Version() Version {
	if g == nil {
		return Latest()
	}
	return Version(g.version.Load())
}

// Advance records that the cluster version is at least v.
func (g *Gate) Advance(v Version) {
	if g == nil {
		return
	}
	for old := g.version.Load(); old < uint32(v) && !g.version.CompareAndSwap(old, uint32(v)); {
		old = g.version.Load()
	}
}

// Refresh asks the placement driver for the cluster version.
func (g *Gate) Refresh(ctx context.Context) error {
	if g == nil || g.refresh == nil {
		return nil
	}
	if err := g.refresh(ctx); err != nil {
		return fmt.Errorf("read the cluster version: %w", err)
	}
	return nil
}

// Active reports whether f may be used. It does not block, and follows a finalization within seconds. It suits code that has a
// fallback.
func (g *Gate) Active(f Feature) bool { return g.Version() >= f.version }

// IsFinalized reports whether the cluster version is that of this release, so that no process runs an earlier one. Two processes
// for which it holds run the same release. Like Active, it does not block.
func (g *Gate) IsFinalized() bool { return g.Version() == Latest() }

// Require returns an *InactiveError unless f may be used. It sees every finalization that has returned.
func (g *Gate) Require(ctx context.Context, f Feature) error {
	return g.RequireVersion(ctx, f.version, f.name)
}

// RequireVersion is Require for data, such as a backup, that may contain all features of a version. subject names the data.
func (g *Gate) RequireVersion(ctx context.Context, v Version, subject string) error {
	if err := v.CheckSupported(subject); err != nil || g.Version() >= v {
		return err
	}
	if err := g.Refresh(ctx); err != nil {
		return err
	}
	if current := g.Version(); current < v {
		return &InactiveError{subject, v, current}
	}
	return nil
}

// FinalizeHint explains how to raise the cluster version.
const FinalizeHint = "upgrade all processes, then run: scree ctl upgrade finalize"

// InactiveError refuses a feature of a later version than the cluster's.
type InactiveError struct {
	subject         string
	needed, current Version
}

func (e *InactiveError) Error() string {
	return fmt.Sprintf("cluster version %s is required for %s, but the cluster has version %s: %s",
		e.needed, e.subject, e.current, FinalizeHint)
}

// IsInactive reports whether err wraps an *InactiveError.
func IsInactive(err error) bool { return errors.As(err, new(*InactiveError)) }
