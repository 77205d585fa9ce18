package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/scree-db/scree/internal/files/objectstore"
)

// claimName is the object name of a claim.
const claimName = "schedule.json"

// claim marks a location as the destination of a schedule. The location was empty when it was first claimed. An owner reads the
// claim before each write, and so detects a directory that is not shared or not mounted, and a wrong encryption key.
type claim struct {
	ClusterID uint64 `json:"cluster_id"`
	Schedule  string `json:"schedule"`
	// Since is the timestamp of the first claim. No schedule has written backups of an earlier time to the location.
	Since uint64 `json:"since"`
}

// openDestination opens the location of a schedule, under this gateway's restrictions of directories and S3 endpoints.
func (g *Gateway) openDestination(s *Schedule) (objectstore.Store, error) {
	location, err := g.Files.Location(s.Location)
	if err != nil || s.KeyFile == "" {
		return location, err
	}
	return g.encrypted(location, s.KeyFile)
}

// claimDestination makes its location the destination of s, and reports whether it was that already. The location must be empty, or
// have belonged to a schedule of this cluster that has been dropped. The cluster must have the end of its chain.
func (g *Gateway) claimDestination(ctx context.Context, s *Schedule, location objectstore.Store) (had bool, err error) {
	c, _, err := findClaim(ctx, location, s)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		c = claim{ClusterID: s.ClusterID, Since: s.Revision}
		if err := requireEmpty(ctx, location); err != nil {
			return false, err
		}
	case errors.Is(err, objectstore.ErrKey):
		return false, fmt.Errorf("%w; another key needs another location", err)
	case err != nil:
		return false, err
	case c.ClusterID != s.ClusterID:
		return false, fmt.Errorf("%s has backups of another cluster: choose an empty location", location)
	default:
		if err := g.requireAbandoned(ctx, location, &c, s.Name); err != nil {
			return false, err
		}
		own, err := inspectOwn(ctx, location, c)
		if err != nil {
			return false, err
		}
		if err := g.newGuard(location, s.Name).check(ctx, own.Contents); err != nil {
			return false, err
		}
	}
	had, c.Schedule = c.Schedule == s.Name, s.Name
	// An unchanged claim is written too, which tests new credentials.
	return had, c.write(ctx, location)
}

func (c claim) write(ctx context.Context, location objectstore.Store) error {
	return location.Put(ctx, claimName, func(w io.Writer) error { return json.NewEncoder(w).Encode(c) })
}

// findClaim reads the claim of a location. If that has expired or is unreadable, but the location has scheduled backups of the
// cluster of s, it returns a claim of s for them and sets lost.
func findClaim(ctx context.Context, location objectstore.Store, s *Schedule) (c claim, lost bool, err error) {
	failure := readJSON(ctx, location, claimName, &c)
	if failure == nil {
		return c, false, nil
	}
	c = claim{ClusterID: s.ClusterID, Schedule: s.Name}
	own, err := inspectOwn(ctx, location, c)
	if err != nil {
		return claim{}, false, err
	}
	if len(own.Full) == 0 {
		return claim{}, false, failure
	}
	c.Since = own.Full[0].TS
	if len(own.log) > 0 {
		c.Since = min(c.Since, own.log[0].From)
	}
	return c, true, nil
}

// newGuard returns the guard of the schedule with a name.
func (g *Gateway) newGuard(location objectstore.Store, name string) *guard {
	return &guard{
		ledger: ledger{g.Client}, location: location, origin: g.Origin,
		remedy: fmt.Sprintf("Give the schedule an empty location (ALTER BACKUP SCHEDULE %s TO '...'), or, in a copy that needs no "+
			"backups, drop it", name),
		announced: func(ctx context.Context) (uint64, error) {
			s, err := g.findSchedule(ctx, name)
			if err != nil || s == nil || s.Announced == 0 {
				return latest, err
			}
			return s.Announced, nil
		},
	}
}

// requireAbandoned returns an error if c is the claim of an existing schedule other than name.
func (g *Gateway) requireAbandoned(ctx context.Context, location objectstore.Store, c *claim, name string) error {
	if c.Schedule == name {
		return nil
	}
	other, err := g.findSchedule(ctx, c.Schedule)
	if err != nil || other == nil {
		return err
	}
	return fmt.Errorf("%s belongs to backup schedule %s", location, other.Name)
}

// readClaim is findClaim, but returns an error unless the location is the destination of s.
func readClaim(ctx context.Context, location objectstore.Store, s *Schedule) (c claim, lost bool, err error) {
	switch c, lost, err = findClaim(ctx, location, s); {
	case errors.Is(err, fs.ErrNotExist):
		err = fmt.Errorf("%s has no %s: share it among all gateways, or, if it was emptied, name it again with "+
			"ALTER BACKUP SCHEDULE ... TO", location, claimName)
	case err == nil && (c.ClusterID != s.ClusterID || c.Schedule != s.Name):
		err = fmt.Errorf("%s belongs to backup schedule %s of cluster %d", location, c.Schedule, c.ClusterID)
	}
	return c, lost, err
}
