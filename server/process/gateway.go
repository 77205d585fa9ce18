package process

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strconv"
	"time"

	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/capacity"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/sqlgateway"
	"github.com/scree-db/scree/server/status"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
	"github.com/scree-db/scree/sql-gateway/exec/serverfiles"
	"github.com/scree-db/scree/sql-gateway/protocol/console"
	"github.com/scree-db/scree/sql-gateway/protocol/flightsql"
	"github.com/scree-db/scree/sql-gateway/sqlserver"
)

// gateway is the SQL front of a cluster in this process.
type gateway struct {
	*sqlgateway.Gateway
	build   Build
	admin   http.Handler // see adminPages
	cluster *node.Cluster
	console *console.Console
	pages   []*status.Server   // the status port first, then the console's
	flight  *flightsql.Service // nil: it is switched off
}

// Default ports of the gateway's clients.
const (
	MySQLPort     = 4000
	flightSQLPort = 8815
)

// sharedRegionStores is the size up to which a cluster has all data on each store, with the default number of replicas. A region
// for each table would spread no data there, and would make most transactions commit in two phases.
const sharedRegionStores = 3

// startGateway serves MySQL and HTTP for a cluster.
func startGateway(
	cluster *node.Cluster, c Config, build Build, admin adminPages, p protection, log *slog.Logger,
) (*gateway, error) {
	encryption, err := c.Security.tls(log)
	if err != nil {
		return nil, err
	}
	generated, err := certificate.SelfSigned()
	if err != nil {
		return nil, err
	}
	proxies, err := c.ProxyProtocol.networks()
	if err != nil {
		return nil, err
	}
	audited, err := c.Log.openAudit(c.DataDir, log)
	if err != nil {
		return nil, err
	}
	files, err := c.openFiles()
	if err != nil {
		return nil, errors.Join(err, audited.Close())
	}
	socket, err := openSocket(c.Socket)
	if err != nil {
		return nil, errors.Join(err, audited.Close())
	}
	served, err := sqlgateway.Start(cluster, sqlserver.Config{
		Addr: c.addr(MySQLPort), AdvertiseAddr: c.advertised(MySQLPort), Version: "v" + build.Version, Logger: log, GatewayID: c.gatewayID(),
		StatusAddr: c.advertised(gatewayStatusPort), Revision: build.Revision, Instances: instances.New(cluster.PD(), p.tls),
		Compatibility: c.compatibility(), ServerVersion: c.ServerVersion,
		TLS: encryption, AutoTLS: generated, Proxies: proxies, DialPeer: p.peerDialer(),
		SkipGrantTables: c.Security.SkipGrantTable, Insecure: p.insecure, IsOwnAddress: isOwnAddress,
		SlowLog: c.Log.slowLog(c.DataDir), SlowAfter: time.Duration(c.Log.SlowThreshold), Audit: audited,
		GracefulWait: time.Duration(c.GracefulWait), LogBin: c.LogBin, Files: files, Socket: socket, S3: c.Security.s3Policy(),
		SharedRegionStores: sharedRegionStores, History: admin.online.activity.recorder.Load(),
		LocalBackfill: capacity.OfProcess(0).ParallelBackfill,
	})
	if err != nil {
		if socket != nil {
			err = errors.Join(err, socket.Close())
		}
		return nil, errors.Join(err, audited.Close())
	}
	admin.online.activity.peers.Store(served.SQL.Gateway().Peers)
	g := &gateway{Gateway: served, build: build, admin: admin, cluster: cluster}
	if err := g.startDoors(c, cluster.Spill(), p.tls, log); err != nil {
		return nil, errors.Join(err, g.Close())
	}
	return g, nil
}

// openFiles opens what statements may read on this machine.
func (c *Config) openFiles() (serverfiles.Directory, error) {
	if c.SecureFilePriv == "" {
		return nil, nil
	}
	files, err := sqlgateway.OpenFiles(c.SecureFilePriv)
	if err != nil {
		return nil, fmt.Errorf("secure-file-priv: %w", err)
	}
	return files, nil
}

// startDoors serves what clients reach the gateway by beside MySQL's protocol.
func (g *gateway) startDoors(c Config, temp *spill.Dir, secure *certificate.Mutual, log *slog.Logger) (err error) {
	if c.FlightSQL {
		if g.flight, err = flightsql.Start(c.addr(flightSQLPort), g.SQL, log); err != nil {
			return err
		}
	}
	return g.startPages(c, temp, secure, log)
}

// addr is where one of the gateway's ports listens.
func (c *Config) addr(port int) string {
	return net.JoinHostPort(c.Host, strconv.Itoa(port+c.PortOffset))
}

// advertised is where other gateways, and those who look at the list of them, reach one of the gateway's ports.
func (c *Config) advertised(port int) string {
	host := c.AdvertiseHost
	switch {
	case host != "":
	case c.listensEverywhere():
		host = c.sourceHost()
	default:
		host = c.Host
	}
	return net.JoinHostPort(host, strconv.Itoa(port+c.PortOffset))
}

// sourceHost is the address from which this machine talks to the placement driver. Nothing is sent to find it.
func (c *Config) sourceHost() string {
	const loopback = "127.0.0.1"
	if len(c.PD.Endpoints) == 0 {
		return loopback // the placement driver is in this process
	}
	conn, err := net.Dial("udp", c.PD.Endpoints[0])
	if err != nil {
		return loopback
	}
	defer conn.Close()
	return conn.LocalAddr().(*net.UDPAddr).IP.String()
}

// Close lets transactions come to an end and stops. The pages tell so until then.
func (g *gateway) Close() error {
	return g.Gateway.Close(g.closeFlight, g.closePages)
}

func (g *gateway) closeFlight() error {
	if g.flight == nil {
		return nil
	}
	return g.flight.Close()
}

// gatewayID tells gateways apart, and a gateway that is started again from none: it takes up what it has left.
func (c *Config) gatewayID() string {
	host, err := os.Hostname()
	if err != nil {
		host = "unknown" // the address tells gateways of one machine apart
	}
	return host + "/" + c.addr(MySQLPort)
}
