package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/server/status"
	"github.com/scree-db/scree/server/stopcheck"
	"github.com/scree-db/scree/sql-gateway/protocol/console"
)

// The ports of the gateway's HTTP pages. Tools look for TiDB's status port, but browsers refuse to open it: it is on the Fetch
// standard's list of bad ports. consolePort serves the same; it is above all of that list, and stays there with any offset.
const (
	gatewayStatusPort = 10080
	consolePort       = 12321
)

// startPages serves the console, the status and the metrics of a gateway. files is where the console keeps files until they are tables.
func (g *gateway) startPages(c Config, files *spill.Dir, secure *certificate.Mutual, log *slog.Logger) (err error) {
	g.console, err = console.New(console.Options{
		Server: g.SQL, Hosts: c.names(), Files: files, Memory: g.SQL.Memory(), Traffic: g.Traffic, Logger: log,
		Scheduling: &console.Scheduling{PD: g.cluster.PD(), Administer: g.SQL.Administer},
	})
	if err != nil {
		return err
	}
	guard, err := authz.New(g.cluster.Access(), nil, log)
	if err != nil {
		return err
	}
	for _, port := range []int{gatewayStatusPort, consolePort} {
		var admin http.Handler
		var stop *stopcheck.Process
		var forMembers map[string]http.Handler
		if port == gatewayStatusPort { // the console's port is opened to users, whom SQL privileges keep from configuration and log
			admin, stop = g.admin, g.cluster.StopCheck()
			if secure != nil {
				forMembers = map[string]http.Handler{"GET " + peerPath: peerHandler(g.SQL.ServePeer, log)}
			}
		}
		s, err := status.Start(status.Options{
			Addr: c.addr(port), TLS: secure, Guard: guard, Hosts: c.names(), Logger: log,
			Metrics: []prometheus.Collector{g.SQL, g.Client, g.cluster.PD().Router(), g.cluster.Clock()}, Registry: true,
			Handlers: map[string]http.Handler{"/": g.console}, Stopping: g.SQL.Stopping, Ready: g.ready, Admin: admin,
			StopCheck: stop, ForMembers: forMembers,
			Status: func() any {
				return map[string]string{"version": g.SQL.Version(), "git_hash": g.build.Revision, "address": g.SQL.Addr().String()}
			},
		})
		if err != nil {
			return err
		}
		g.pages = append(g.pages, s)
	}
	return nil
}

// ready returns nil if the gateway is ready, and in a node all that runs beside it.
func (g *gateway) ready(ctx context.Context) error {
	if err := cmp.Or(g.cluster.Clock().Check(), g.cluster.NodeHealth()); err != nil {
		return err
	}
	if err := g.Ready(ctx); err != nil {
		return err
	}
	return g.cluster.NodeReady(ctx)
}

func (g *gateway) closePages() error {
	var errs []error
	for _, s := range g.pages {
		errs = append(errs, s.Close())
	}
	if g.console != nil {
		g.console.Close()
	}
	return errors.Join(errs...)
}

// checkConsoleHosts refuses entries that no request could match. There are no wildcards: they would admit DNS rebinding.
func (c *Config) checkConsoleHosts() error {
	for _, name := range c.ConsoleHosts {
		if name == "" || strings.ContainsAny(name, "*:/ ") {
			return fmt.Errorf("console-hosts: %q is not a host name; write it without scheme, port or wildcard", name)
		}
	}
	return nil
}

// names are what this machine may be called on its HTTP ports.
func (c *Config) names() []string {
	names := append([]string{c.Host, c.AdvertiseHost}, c.ConsoleHosts...)
	if host, err := os.Hostname(); err == nil {
		names = append(names, host)
	}
	return names
}
