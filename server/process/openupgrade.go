package process

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/files/durable"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/node"
)

// Before feature.ClosedPorts, a cluster without certificates was open to all machines. Processes with and without TLS cannot talk
// to each other, so such a cluster stays open during its rolling upgrade. Its processes say so to the placement driver, which
// refuses to finalize the upgrade until each has a secret or --insecure. In a finalized cluster, only --insecure opens a process.

// closedMark is a file in the data directory of a process that does not belong to such a cluster. It keeps the process from opening
// its ports before it has learned the cluster version.
const closedMark = "closed-by-default"

const (
	// versionTimeout bounds the question for the version of a cluster that a new process is about to join.
	versionTimeout = 10 * time.Second
	// closedPoll is how often a process looks whether the upgrade has been finalized.
	closedPoll = time.Second
)

const leftOpenWarning = "the cluster is from an earlier release, and anyone who reaches this process can read and change all " +
	"data. To finalize its upgrade, restart the cluster with a secret or --insecure: see upgrade.md"

var errLeftOpen = errors.New("the cluster's upgrade is finalized, so this process needs a secret in SCREE_SECRET, or --insecure")

// hasData reports whether a placement driver, a store or a gateway has run in the data directory.
func (c *Config) hasData() bool {
	return slices.ContainsFunc([]string{"pd", "store-1", node.ClusterFile}, c.hasFile)
}

func (c *Config) hasFile(name string) bool {
	_, err := os.Stat(filepath.Join(c.DataDir, name))
	return err == nil
}

// isLeftOpen reports whether the process belongs to a cluster that an earlier release has run without TLS.
func (c *Config) isLeftOpen(ctx context.Context, r Roles, log *slog.Logger) bool {
	others := c.otherDrivers(r)
	switch {
	case c.hasFile(closedMark):
		return false
	case c.hasData():
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, versionTimeout)
	defer cancel()
	for _, addr := range others {
		if _, err := pdclient.Identify(ctx, addr, nil); err != nil {
			log.Debug("no open cluster responds", "err", err)
			continue
		}
		client, err := pdclient.Connect(ctx, []string{addr}, pdclient.Options{Logger: log, AnyVersion: true})
		if err == nil {
			err = errors.Join(client.Features().Refresh(ctx), client.Close())
		}
		if err == nil {
			return client.Features().Version() != 0 && !client.Features().Active(feature.ClosedPorts) // a new cluster has no version
		}
		log.Info("cannot read the cluster version", "address", addr, "err", err)
	}
	return false
}

// isClosedFromStart reports whether a process can be marked before it knows the cluster version: it is not open now, or it founds a
// cluster, which has no version until its first store starts.
func (c *Config) isClosedFromStart(p protection, r Roles) bool {
	return !p.insecure || !p.leftOpen && !c.hasData() && r.PD && len(c.otherDrivers(r)) == 0
}

// markClosed creates closedMark.
func (c *Config) markClosed() error {
	if c.hasFile(closedMark) {
		return nil
	}
	return durable.WriteFile(filepath.Join(c.DataDir, closedMark), nil)
}

// followUpgrade waits in the background until the cluster has feature.ClosedPorts, and then marks the directory. Until then, a
// process that was left open prevents the finalization. If that has happened nevertheless, the process is told to stop.
func (c *Config) followUpgrade(p protection, cluster *node.Cluster, log *slog.Logger) (stop func(), err error) {
	finalized := func() bool { return cluster.PD().Features().Active(feature.ClosedPorts) }
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	follow := func() {
		defer close(done)
		for !finalized() {
			if clock.Sleep(ctx, closedPoll) != nil {
				return
			}
		}
		if err := c.markClosed(); err != nil {
			log.Warn("cannot record that the upgrade is finalized", "err", err)
		}
		if p.leftOpen {
			cluster.Refuse(errLeftOpen)
		}
	}
	if finalized() {
		follow()
		if cancel(); p.leftOpen {
			return nil, errLeftOpen
		}
		return func() {}, nil
	}
	withdraw := func() {}
	if p.leftOpen {
		fmt.Fprintln(os.Stderr, "scree: WARNING:", leftOpenWarning)
		log.Warn(leftOpenWarning)
		withdraw = cluster.PD().AnnounceOpen(c.openName())
	}
	go follow()
	return func() { cancel(); <-done; withdraw() }, nil
}

// openName identifies the process in the message of a finalization that it prevents.
func (c *Config) openName() string {
	host, err := os.Hostname()
	if err != nil {
		host = c.Host
	}
	dir, err := filepath.Abs(c.DataDir)
	if err != nil {
		dir = c.DataDir
	}
	return host + ":" + dir
}
