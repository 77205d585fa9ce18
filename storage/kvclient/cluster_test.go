package kvclient_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"testing"

	"github.com/scree-db/scree/internal/net/zaplog"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/session"
	"github.com/scree-db/scree/storage/kvclient"
)

// Addresses of the in-process cluster that the examples and tests use.
var pdAddr, mysqlDSN string

func TestMain(m *testing.M) {
	zaplog.ReplaceGlobals(slog.New(slog.DiscardHandler))
	code, err := withCluster(m.Run)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

// withCluster runs f while a single-store cluster with a SQL gateway is up.
func withCluster(f func() int) (code int, err error) {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "kvclient")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	cluster, err := node.StartCluster(ctx, node.ClusterOptions{Dir: dir})
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	if err := cluster.WaitReady(ctx); err != nil {
		return 0, err
	}
	client := kvclient.New(cluster.Placement(), cluster.Dialer(), kvclient.Options{})
	defer func() { err = errors.Join(err, client.Close()) }()
	etcd, err := cluster.PD().Etcd()
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, etcd.Close()) }()
	gateway, err := session.NewServer(session.Config{
		Addr: "127.0.0.1:0", Client: client, Version: "test", SafePoints: cluster.PD(), Etcd: etcd, GatewayID: "test",
	})
	if err != nil {
		return 0, err
	}
	served := make(chan error, 1)
	go func() { served <- gateway.Serve(ctx) }()
	defer func() { err = errors.Join(err, gateway.Close(), <-served) }()
	pdAddr, mysqlDSN = cluster.PDAddr(), fmt.Sprintf("root@tcp(%s)/test?multiStatements=true", gateway.Addr())
	return f(), nil
}
