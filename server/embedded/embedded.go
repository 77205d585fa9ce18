// Package embedded runs a whole cluster inside a program, for its tests or as its database. The cluster has a placement driver, a
// store and a SQL gateway. It listens only on free ports of 127.0.0.1, and it prints and logs nothing.
//
//	cluster, err := embedded.Open(t.TempDir())
//	...
//	defer cluster.Close()
//	db, err := sql.Open("mysql", cluster.DSN("test"))
//
// The directory has the same layout as that of `scree playground`, which can open it while no other program has it open.
package embedded

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/go-sql-driver/mysql"
	"google.golang.org/grpc/grpclog"

	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/net/zaplog"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/sqlgateway"
	"github.com/scree-db/scree/sql-gateway/sqlserver"
)

const (
	// startTimeout bounds Open.
	startTimeout = time.Minute
	// queryMemory is the memory that all statements together may use before they spill to disk.
	queryMemory = 1 << 30
)

// silence stops libraries that use package-level loggers from writing to the process's standard error.
var silence = sync.OnceFunc(func() {
	zaplog.ReplaceGlobals(slog.New(slog.DiscardHandler))
	grpclog.SetLoggerV2(grpclog.NewLoggerV2(io.Discard, io.Discard, io.Discard))
})

// Cluster is a running cluster. It is safe for concurrent use.
type Cluster struct {
	nodes   *node.Cluster
	gateway *sqlgateway.Gateway
	close   func() error
}

// Open starts a cluster in a directory, which is created if it is missing. Data from an earlier cluster in that directory is
// preserved. Only one process at a time can have a directory open.
func Open(dir string) (*Cluster, error) {
	silence()
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	nodes, err := node.StartCluster(ctx, node.ClusterOptions{
		Dir: dir, Stores: 1, Coprocessor: coprocessor.Options{Memory: executor.NewMemory(queryMemory)},
		Plans: sqlgateway.CompilePlans, Functions: sqlgateway.Functions, Backfill: sqlgateway.ServeBackfill,
		RootIsOpen: sqlgateway.RootIsOpen,
	})
	if err != nil {
		return nil, fmt.Errorf("embedded cluster: %w", err)
	}
	c := &Cluster{nodes: nodes}
	if err = nodes.WaitServing(ctx); err == nil {
		c.gateway, err = sqlgateway.Start(nodes, sqlserver.Config{
			Addr: "127.0.0.1:0", Version: "embedded", GatewayID: "embedded", Logger: slog.New(slog.DiscardHandler),
		})
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("embedded cluster: %w", err), nodes.Close())
	}
	c.close = sync.OnceValue(func() error { return errors.Join(c.gateway.Close(), nodes.Close()) })
	return c, nil
}

// Addr returns the address for MySQL clients, which connect as user root without a password.
func (c *Cluster) Addr() string { return c.gateway.SQL.Addr().String() }

// DSN returns the data source name of a database for the driver github.com/go-sql-driver/mysql. A new cluster has a database named
// test.
func (c *Cluster) DSN(database string) string {
	cfg := mysql.NewConfig()
	cfg.User, cfg.Net, cfg.Addr, cfg.DBName, cfg.ParseTime = "root", "tcp", c.Addr(), database, true
	return cfg.FormatDSN()
}

// PDAddr returns the placement driver's address, for TiKV clients and `scree ctl`.
func (c *Cluster) PDAddr() string { return c.nodes.PDAddr() }

// Close stops the cluster and closes its connections. Later calls return the result of the first.
func (c *Cluster) Close() error { return c.close() }
