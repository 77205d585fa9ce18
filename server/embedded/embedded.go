// Package embedded runs a whole cluster within a program: for its tests, or as its database. The cluster has a placement driver, a store and a
// SQL gateway, listens on free ports of 127.0.0.1 alone, and prints and logs nothing.
//
//	cluster, err := embedded.Open(t.TempDir())
//	...
//	defer cluster.Close()
//	db, err := sql.Open("mysql", cluster.DSN("test"))
//
// The directory is one of `scree playground`, which can open it when no program has it open.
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
	"github.com/scree-db/scree/sql-gateway/session"
)

const (
	// startTimeout bounds Open.
	startTimeout = time.Minute
	// queryMemory is what all statements hold together before they use files.
	queryMemory = 1 << 30
)

// silence keeps libraries from writing to the process's standard error: these log by way of variables of their packages.
var silence = sync.OnceFunc(func() {
	zaplog.ReplaceGlobals(slog.New(slog.DiscardHandler))
	grpclog.SetLoggerV2(grpclog.NewLoggerV2(io.Discard, io.Discard, io.Discard))
})

// Cluster is a running cluster. Its methods can be called by several goroutines.
type Cluster struct {
	nodes   *node.Cluster
	gateway *sqlgateway.Gateway
	close   func() error
}

// Open starts a cluster on a directory, which is created if it is missing. What an earlier one has left there is available again. One process
// at a time can have a directory open.
func Open(dir string) (*Cluster, error) {
	silence()
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	nodes, err := node.StartCluster(ctx, node.ClusterOptions{
		Dir: dir, Stores: 1, Coprocessor: coprocessor.Options{Memory: executor.NewMemory(queryMemory)},
	})
	if err != nil {
		return nil, fmt.Errorf("embedded cluster: %w", err)
	}
	c := &Cluster{nodes: nodes}
	if err = nodes.WaitServing(ctx); err == nil {
		c.gateway, err = sqlgateway.Start(nodes, session.Config{Addr: "127.0.0.1:0", Version: "embedded", GatewayID: "embedded", Logger: slog.New(slog.DiscardHandler)})
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("embedded cluster: %w", err), nodes.Close())
	}
	c.close = sync.OnceValue(func() error { return errors.Join(c.gateway.Close(), nodes.Close()) })
	return c, nil
}

// Addr is where MySQL clients connect, as user root without a password.
func (c *Cluster) Addr() string { return c.gateway.SQL.Addr().String() }

// DSN is the data source name of a database for the driver github.com/go-sql-driver/mysql. A new cluster has the database test.
func (c *Cluster) DSN(database string) string {
	cfg := mysql.NewConfig()
	cfg.User, cfg.Net, cfg.Addr, cfg.DBName, cfg.ParseTime = "root", "tcp", c.Addr(), database, true
	return cfg.FormatDSN()
}

// PDAddr is the placement driver's address, for TiKV clients and `scree ctl`.
func (c *Cluster) PDAddr() string { return c.nodes.PDAddr() }

// Close ends the cluster; connections break. Further calls return what the first one did.
func (c *Cluster) Close() error { return c.close() }
