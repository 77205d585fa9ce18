// Package process assembles a server process from its configuration: it locks the data directory, sets up logging, memory limits
// and TLS, and starts and stops the roles (placement driver, stores, SQL gateway).
//
//	c, err := process.LoadConfig(path, process.DefaultConfig())
//	err = c.Check()
//	err = process.Run(ctx, c, process.Options{Roles: process.Roles{Stores: true}, Out: os.Stdout})
//
// Run starts the components in this order, and stops them in reverse:
//
//	data directory and encryption keys -> log -> memory limit and GC pacing -> TLS -> placement driver and stores -> gateway
//
// Command-line parsing is in cmd/scree. Programs that need a cluster as a library use server/embedded, which leaves
// process-wide settings alone.
package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/server/node"
)

// Roles selects the components of a cluster that a process runs.
type Roles struct {
	PD, Stores, Gateway bool
	// Node is set together with all three for a process that is one of several of its kind; see node.ClusterOptions.Node.
	Node bool
}

// Build identifies the binary in logs, status pages and store metadata.
type Build struct {
	Version  string // semantic version without a leading "v"
	Revision string // commit hash
}

// Options are the arguments of Run that do not come from the configuration. The three hooks are optional and require
// Roles.Gateway. An error from a hook stops the process.
type Options struct {
	Roles Roles
	Build Build
	// Out receives the startup banner and the shutdown notice.
	Out io.Writer

	// Restore runs when the stores are serving, before the gateway starts.
	Restore func(ctx context.Context, cluster *node.Cluster) error
	// Prepare runs when the gateway accepts MySQL connections at addr, before the process reports that it is ready.
	Prepare func(ctx context.Context, addr *net.TCPAddr) error
	// Foreground runs after the process has reported that it is ready. The process stops when it returns.
	Foreground func(ctx context.Context) error
}

// CheckRoles validates the addresses that a process needs to run the roles in a cluster of several processes.
func (c *Config) CheckRoles(r Roles) error {
	if (!r.Gateway || r.Node) && c.AdvertiseHost == "" && c.listensEverywhere() {
		return fmt.Errorf("host %s is not reachable by other processes; set advertise-host", c.Host)
	}
	if r.Node && len(c.PD.Join) == 0 {
		return errors.New("a node needs --join or pd.join: the addresses of its placement drivers, such as A:2379,B:2379,C:2379")
	}
	if r.Node && c.Stores != 1 {
		return fmt.Errorf("stores = %d, but a node has one store", c.Stores)
	}
	if !r.PD && len(c.PD.Endpoints) == 0 {
		return errors.New("pd.endpoints is empty; set it to the placement driver's address")
	}
	return nil
}

// shutdownMargin is the time allowed for shutdown after the graceful wait. A full or stalled disk would otherwise block shutdown
// indefinitely.
const shutdownMargin = 30 * time.Second

// gracefulWait is the time.Duration that clients get to finish their transactions. Run sets it before it starts a gateway.
var gracefulWait atomic.Int64

// ShutdownTimeout returns how long the caller should wait for Run to return after cancelling its context. It is safe to call
// concurrently with Run.
func ShutdownTimeout() time.Duration { return shutdownMargin + time.Duration(gracefulWait.Load()) }
