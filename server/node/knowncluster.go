package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/files/durable"
)

// knownCluster is the file CLUSTER in the data directory. With it a process finds its cluster after all the machines that it was
// configured with have been replaced.
type knownCluster struct {
	ID uint64 `json:"cluster_id"`
	// Configured has the addresses that the process was given. A gateway that is given others forgets the cluster.
	Configured []string `json:"configured"`
	Drivers    []string `json:"placement_drivers"`
	Nodes      []string `json:"nodes,omitempty"`
}

// addressBook keeps a knownCluster and its file. It is safe for concurrent use.
type addressBook struct {
	path string

	mu           sync.Mutex
	known, saved knownCluster
}

func openAddressBook(dir string) (*addressBook, error) {
	b := &addressBook{path: filepath.Join(dir, ClusterFile)}
	text, err := os.ReadFile(b.path)
	if errors.Is(err, fs.ErrNotExist) {
		return b, nil
	}
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &b.known); err != nil {
		return nil, fmt.Errorf("%s is damaged; delete it: %w", b.path, err)
	}
	b.saved = b.known
	return b, nil
}

// get returns the current entries. Their slices are never modified.
func (b *addressBook) get() knownCluster {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.known
}

// addrsOf returns the known addresses of a cluster.
func (b *addressBook) addrsOf(cluster uint64) []string {
	if k := b.get(); k.ID == cluster {
		return slices.Concat(k.Drivers, k.Nodes)
	}
	return nil
}

// update changes the entries, and writes them if the file differs.
func (b *addressBook) update(change func(*knownCluster)) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if change(&b.known); reflect.DeepEqual(b.known, b.saved) {
		return nil
	}
	text, err := json.Marshal(b.known)
	if err != nil {
		return err
	}
	if err := durable.WriteFile(b.path, append(text, '\n')); err != nil {
		return err
	}
	b.saved = b.known
	return nil
}

// ClusterFile is in the data directory of a node, store or gateway that has been part of a cluster of several processes.
const ClusterFile = "CLUSTER"

// rememberEvery is how often a process compares its address book with the placement drivers that its client knows.
const rememberEvery = time.Second

// rememberDrivers keeps the address book up to date, from now until the cluster is closed.
func (c *Cluster) rememberDrivers(_ context.Context, o ClusterOptions) error {
	if c.book == nil {
		return nil
	}
	failing := false
	remember := func() {
		err := c.book.update(func(k *knownCluster) {
			if k.ID != c.client.ClusterID() {
				k.ID, k.Nodes = c.client.ClusterID(), nil
			}
			k.Configured, k.Drivers = o.PDAddrs, c.client.Drivers()
		})
		if err != nil && !failing {
			c.log.Warn("cannot record the addresses of the placement drivers; retrying", "err", err)
		}
		failing = err != nil
	}
	remember()
	c.tasks.Go(func() {
		clock.Every(c.running, rememberEvery, remember)
		remember()
	})
	return nil
}
