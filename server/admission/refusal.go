package admission

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/scree-db/scree/internal/net/pdclient"
)

// ErrStoreRemoved is wrapped by the error of a store that is no longer a member.
var ErrStoreRemoved = errors.New("has been removed from the cluster")

func removedError(id uint64, dir string) error {
	return fmt.Errorf("store %d %w; delete %s to start a new store there", id, ErrStoreRemoved, dir)
}

// refusal adds the next step to an error of registration. It records a removal in the directory, so that a placement driver with an
// older state cannot admit the store again.
func (m *Member) refusal(err error) error {
	id, dir := m.ident.StoreID, m.d.Dir
	switch {
	case pdclient.IsRemovedStore(err):
		m.identMu.Lock()
		defer m.identMu.Unlock()
		m.ident.Removed, m.ident.AcceptOld = true, false
		if err := m.ident.save(m.d.FS, dir); err != nil {
			m.log.Warn("cannot record the removal in the directory", "err", err)
		}
		return removedError(id, dir)
	case isOutdated(err):
		return fmt.Errorf("%s is an older copy of the directory of store %d (%w). Use the current directory, or an empty one to start "+
			"a new store. If no other store has the data, accept the loss of later writes: scree ctl recover old-copy %s",
			dir, id, err, filepath.Dir(dir))
	}
	return fmt.Errorf("register store %d: %w", id, err)
}

var errLaterState = errors.New("knows a later state of it")

// isOutdated reports whether err says that the placement driver or another store knows a later stamp of this store.
func isOutdated(err error) bool {
	return pdclient.IsOutdatedDirectory(err) || errors.Is(err, errLaterState)
}

// Refused returns the reason to stop serving if err says that the store was removed, or that another process has replaced this one.
// For any other err it returns nil.
func (m *Member) Refused(err error) error {
	if !pdclient.IsRemovedStore(err) && !isOutdated(err) {
		return nil
	}
	return m.refusal(err)
}
