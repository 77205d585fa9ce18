package raftsim_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/scree-db/scree/raftstore/raftsim"
)

// Followers return on an older copy of their directory, or on an empty one, and no placement driver refuses them. Their leader
// believes that they have entries which they lack. They fetch these again, and no acknowledged write is lost, even if the forgetful
// replicas are a majority.
func TestForgottenEntries(t *testing.T) {
	for n := range repetitions(12) {
		simulate(t, n, func(c *raftsim.Cluster, w *raftsim.World) error { return forget(c, w, 1+int(n%2), n%3 == 0) })
	}
}

func forget(c *raftsim.Cluster, w *raftsim.World, count int, empty bool) (err error) {
	followers := slices.DeleteFunc(slices.Clone(c.Machines()), func(m *raftsim.Machine) bool { return m == leaderOf(c) })[:count]
	images := make([]raftsim.Image, count)
	for i, m := range followers {
		if images[i] = m.Copy(); empty {
			images[i] = raftsim.EmptyImage()
		}
	}
	cs := raftsim.NewClients(c, clients, keys)
	defer func() {
		err = errors.Join(err, c.Close())
		cs.Quit()
	}()
	if err := pass(w, 2*time.Second); err != nil {
		return err
	}
	for i, m := range followers {
		m.PowerOff()
		m.PowerOn(images[i])
	}
	if err := pass(w, 5*time.Second); err != nil {
		return err
	}
	cs.Stop()
	if err := w.Run("the clients", time.Minute, func() bool { return cs.Running() == 0 }); err != nil {
		return err
	}
	if err := w.Run("the last reads", time.Minute, cs.ReadAll()); err != nil {
		return err
	}
	if err := waitFor(w, "replicas to agree", c.Agree); err != nil {
		return err
	}
	return judge(cs.History)
}
