package backup

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/scree-db/scree/codec/tso"
)

// unreadable is a manifest or an end marker that exists but cannot be read, for example because it is damaged or archived. It
// affects only the restores that may need it.
type unreadable struct {
	name string
	err  error
}

// unreadableErrors joins the errors of all unreadable objects.
func (c *Contents) unreadableErrors() (err error) {
	for _, u := range c.unreadable {
		err = errors.Join(err, u.err)
	}
	return err
}

// checkKey returns an error if neither the end marker nor the last segment is readable, as when the log has another key.
func (c *Contents) checkKey(ctx context.Context) error {
	if len(c.log) == 0 || !slices.ContainsFunc(c.unreadable, func(u unreadable) bool { return u.name == logEnd }) {
		return nil
	}
	if _, err := readSegmentHead(ctx, c.location, c.log[len(c.log)-1]); err != nil {
		return errors.Join(c.unreadableErrors(), err)
	}
	return nil
}

// checkUnreadable returns an error if s may lack something because an object is unreadable. newest is set if s stands for the
// newest state.
func (c *Contents) checkUnreadable(s *Source, newest bool) error {
	for _, u := range c.unreadable {
		dir, file := path.Split(u.name)
		switch at, dated := parseFullDir(dir); {
		case file == rawManifestName && !s.Part && mayBeRawCopyIn(dir, span{s.rawTS, s.At}):
			return fmt.Errorf("the raw keys of %s cannot be restored: %w", formatTS(s.At), u.err)
		case file == manifestName && newest && (dated && tso.At(at) > s.At || !dated && len(s.log) == 0):
			return fmt.Errorf("%w; that backup may be the newest: to restore the state of %s, use --at %d or RESTORED_TS = '%[3]d'",
				u.err, formatTS(s.At), s.At)
		}
	}
	return nil
}

func (c *Contents) unreadableWarnings() (all []string) {
	for _, u := range c.unreadable {
		all = append(all, fmt.Sprintf("an unreadable object is not used: %v", u.err))
	}
	return all
}
