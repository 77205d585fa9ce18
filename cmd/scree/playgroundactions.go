package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/cmd/scree/internal/shell"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/process"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/storage/kvclient"
)

// playgroundActions holds the flags of `scree playground` that request work after startup.
type playgroundActions struct {
	restore string        // backup location; empty to restore nothing
	access  locationFlags // for the backup location
	at      uint64        // timestamp to restore to; 0 for the latest
	load    *loadSpec     // data set; nil to load nothing
	shell   bool          // run a SQL shell, and stop the playground when it exits
	user    string        // account for the load and the shell

	server *mysql.Config // set by prepare
}

// options returns the options of a process that runs all roles and performs the actions.
func (a *playgroundActions) options(out io.Writer) process.Options {
	o := process.Options{Roles: process.Roles{PD: true, Stores: true, Gateway: true}, Build: buildInfo(), Out: out}
	if a.restore != "" {
		o.Restore = func(ctx context.Context, cluster *node.Cluster) error { return a.restoreBackup(ctx, cluster, out) }
	}
	if a.load != nil || a.shell {
		o.Prepare = func(ctx context.Context, addr *net.TCPAddr) error { return a.prepare(ctx, addr, out) }
	}
	if a.shell {
		o.Foreground = a.runShell
	}
	return o
}

// restoreAttempts, a second apart, outlast the lock of an interrupted restore.
const restoreAttempts = 30

func (a *playgroundActions) restoreBackup(ctx context.Context, cluster *node.Cluster, out io.Writer) (err error) {
	from, err := a.access.open(a.restore)
	if err != nil {
		return err
	}
	client := kvclient.New(cluster.Placement(), cluster.Dialer(), kvclient.Options{})
	defer func() { err = errors.Join(err, client.Close()) }()
	// The lock of a killed restore is in this process's placement driver, and expires only while that runs.
	for attempt := 1; ; attempt++ {
		err := restore(ctx, backupJob{pd: cluster.PD(), client: client, location: from, at: a.at}, out)
		if !errors.Is(err, coordination.ErrRestoreRuns) || attempt == restoreAttempts {
			return err
		}
		if err := clock.Sleep(ctx, time.Second); err != nil {
			return err
		}
	}
}

// prepare resolves the login for the gateway at addr. If a data set was requested, it loads it and runs a sample query.
func (a *playgroundActions) prepare(ctx context.Context, addr *net.TCPAddr, out io.Writer) (err error) {
	to := login{host: addr.IP.String(), port: addr.Port, user: a.user}
	if a.server, err = to.config(ctx); err != nil || a.load == nil {
		return err
	}
	if err := a.load.loadInChild(ctx, a.server); err != nil {
		return fmt.Errorf("load %s: %w", a.load, err)
	}
	return show(ctx, a.server, out)
}

func (a *playgroundActions) runShell(ctx context.Context) error {
	return explainLogin(shell.Run(ctx, shell.Options{
		Server: a.server, In: os.Stdin, Out: os.Stdout, Err: os.Stderr, HistoryFile: shell.DefaultHistoryFile(),
	}))
}
